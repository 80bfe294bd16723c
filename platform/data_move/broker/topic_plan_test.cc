// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/broker/topic_plan.h"

#include <gtest/gtest.h>

namespace skerry::platform::data_move {
namespace {

TEST(TopicPlan, the_source_decides_before_the_client_properties_and_those_before_the_embedded_defaults) {
  const skerry::kafka::Properties properties{
      {"skerry.topic.partitions", "12"},      {"skerry.topic.replication.factor", "3"},
      {"skerry.topic.segment.ms", "1"},       {"skerry.topic.min.insync.replicas", "2"},
      {"skerry.dlq.replication.factor", "2"}, {"skerry.dlq.retention.ms", "5"}};
  const auto topic = plan_topic({.name = "a", .partitions = 4, .config = {{"segment.ms", "2"}}}, properties, 2'000'000);
  ASSERT_TRUE(topic);
  EXPECT_EQ(topic->partitions, 4);
  EXPECT_EQ(topic->replication_factor, 3);
  EXPECT_EQ(topic->config, (TopicConfig{{"max.message.bytes", "2000000"},
                                        {"min.insync.replicas", "2"},
                                        {"retention.ms", "604800000"},
                                        {"segment.ms", "2"}}));
  const auto letters = plan_topic({.name = "a.g.dlq"}, properties, 1);
  ASSERT_TRUE(letters);
  EXPECT_EQ(letters->replication_factor, 2);
  EXPECT_EQ(letters->config, (TopicConfig{{"retention.ms", "5"}}));
}

TEST(TopicPlan, no_setting_of_the_copy_remains_and_those_of_the_operator_do) {
  const TopicConfig copying = while_copying({{"cleanup.policy", "compact"}, {"min.insync.replicas", "2"}}, 5'000'000);
  EXPECT_EQ(copying.at("cleanup.policy"), "delete");
  EXPECT_GT(std::stoll(copying.at("max.message.bytes")), 5'000'000);
  EXPECT_EQ(after_copying({{"cleanup.policy", "compact"}}, copying),
            (TopicConfig{{"cleanup.policy", "compact"}, {"min.insync.replicas", "2"}}));
}

}  // namespace
}  // namespace skerry::platform::data_move
