// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/group/subscription.h"

#include <gtest/gtest.h>

#include <string>

namespace skerry::platform::kafka {
namespace {

TEST(Subscription, a_group_has_left_a_topic_only_if_all_its_members_are_known_to_lack_it) {
  using namespace std::string_literals;
  DescribedGroup group{.state = GroupState::kStable, .protocol_type = "consumer"};
  group.members.push_back({.metadata = "\0\1\0\0\0\2\0\1x\0\2yz"s});
  EXPECT_FALSE(has_left_topic(group, "yz"));
  EXPECT_TRUE(has_left_topic(group, "y"));
  group.members.push_back({.metadata = "\0\1\0\0\0\2\0\1x"s});
  EXPECT_FALSE(has_left_topic(group, "y")) << "the second subscription is cut off";
  EXPECT_FALSE(has_left_topic({.state = GroupState::kEmpty, .protocol_type = "consumer"}, "y"));
}

}  // namespace
}  // namespace skerry::platform::kafka
