// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/properties.h"

#include <gtest/gtest.h>

#include <fstream>

#include "skerry/disk/temporary_directory.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/consumer/wire.h"
#include "skerry/kafka/producer/wire.h"

namespace skerry::kafka {
namespace {

TEST(KafkaProperties, reads_text_as_editors_save_it) {
  EXPECT_EQ(parse_properties("\xEF\xBB\xBF# comment\r\n\r\n a = b \r\n! comment\npassword=x=#\\n\nempty=").value(),
            (Properties{{"a", "b"}, {"password", "x=#\\n"}, {"empty", ""}}));
}

TEST(KafkaProperties, reads_cr_line_endings_and_utf16) {
  const Properties expected{{"a", "1"}};
  EXPECT_EQ(parse_properties("# comment\ra=1\r").value_or(Properties()), expected);
  const std::string utf16{'\xFF', '\xFE', 'a', 0, '=', 0, '1', 0};
  EXPECT_EQ(parse_properties(utf16).value_or(Properties()), expected);
  const Properties with_cr{{"a", "x\ry"}};
  EXPECT_EQ(parse_properties(format_properties(with_cr)).value_or(Properties()), with_cr);
}

TEST(KafkaProperties, any_value_survives_formatting) {
  const Properties all{{"a", "two\r\nlines\\"}, {"b", " padded "}, {"c", "\"quoted\\n\""}, {"d", "\""}, {"e", ""}};
  EXPECT_EQ(parse_properties(format_properties(all)).value(), all);
}

TEST(KafkaProperties, names_a_malformed_line_without_printing_it) {
  const auto parsed = parse_properties("a=b\nsasl.password s3cret==\n");
  ASSERT_FALSE(parsed.has_value());
  EXPECT_TRUE(parsed.error().message().contains("line 2"));
  EXPECT_FALSE(parsed.error().message().contains("s3cret"));
}

TEST(KafkaProperties, flags_override_the_variable_which_overrides_the_file) {
  disk::TemporaryDirectory folder;
  const std::string path = folder.path("client.properties");
  std::ofstream(path) << "a=file\nb=file\nc=file\n";
  Properties variables{{kConfigVariable, path}, {kPropertiesVariable, "b=variable\nc=variable"}};
  PropertySources sources{.assignments = {"c=flag"},
                          .environment = [&](const std::string& name) { return variables[name]; }};
  EXPECT_EQ(load_properties(sources).value(), (Properties{{"a", "file"}, {"b", "variable"}, {"c", "flag"}}));
  for (const char* unreadable : {"missing", "."}) {
    sources.file = folder.path(unreadable);
    const auto loaded = load_properties(sources);
    EXPECT_TRUE(!loaded && loaded.error().message().contains(sources.file));
  }
}

TEST(KafkaProperties, allows_tuning_but_protects_delivery_guarantees) {
  ConnectionOptions connection{.brokers = "broker:9092"};
  connection.properties = {{"bootstrap.servers", "broker:9092"},
                           {"acks", "all"},
                           {"client.id", "mine"},
                           {"session.timeout.ms", "45000"},
                           {"delivery.timeout.ms", "99"}};
  EXPECT_EQ(internal::settings_of(ProducerOptions{connection}).merged().value().at("message.timeout.ms"), "99");
  EXPECT_EQ(internal::settings_of(ConsumerOptions{connection}).merged().value().at("session.timeout.ms"), "45000");
  connection.properties = {{"request.required.acks", "0"}};
  EXPECT_FALSE(internal::settings_of(ProducerOptions{connection}).merged().has_value());
}

TEST(KafkaProperties, configures_new_topics) {
  EXPECT_EQ(TopicSpec().replication_factor, -1);
  const Properties properties{{"skerry.topic.partitions", "12"},
                              {"skerry.topic.replication.factor", "3"},
                              {"skerry.topic.min.insync.replicas", "2"},
                              {"skerry.dlq.partitions", "0"}};
  const TopicSpec spec = configure_topic({}, properties).value();
  EXPECT_EQ(spec.partitions, 12);
  EXPECT_EQ(spec.replication_factor, 3);
  EXPECT_EQ(spec.config, (Properties{{"min.insync.replicas", "2"}}));
  EXPECT_FALSE(configure_topic({}, properties, kDeadLetterPropertyPrefix).has_value());
}

}  // namespace
}  // namespace skerry::kafka
