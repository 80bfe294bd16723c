// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/message_view.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "skerry/base/json.h"
#include "skerry/base/utf8.h"

namespace skerry::platform {
namespace {

std::string shown(const std::optional<std::string>& data, std::string_view content_type, const std::string& type = {}) {
  const boost::json::object json = data_json(data, content_type, type);
  return std::string(json.at("format").as_string()) + " " + std::string(json.at("text").as_string());
}

TEST(MessageView, shows_data_in_the_most_readable_form) {
  EXPECT_EQ(shown(std::nullopt, ""), "none ");
  EXPECT_EQ(shown(R"({"a":1})", ""), R"(json {"a":1})");
  EXPECT_EQ(shown("{broken", "application/json"), "text {broken");
  EXPECT_EQ(shown("\xff\x01", ""), "binary ff01");
  EXPECT_EQ(shown("\x0a\x03o17", "application/protobuf", "google.protobuf.StringValue"), R"(protobuf "o17")");
  EXPECT_EQ(shown("\x0a\x03o17\x10\x05", "application/protobuf", "shop.Unknown"), "protobuf_raw 1: \"o17\"\n2: 5\n");
  EXPECT_EQ(shown("\xff\xff", "application/protobuf", "google.protobuf.StringValue"), "binary ffff");
}

TEST(MessageView, cuts_long_data_and_keeps_it_valid) {
  const std::string text = std::string(kMaxShownBytes - 1, 'a') + "ééé";
  const boost::json::object json = data_json(text, "text/plain");
  EXPECT_TRUE(json.at("truncated").as_bool());
  EXPECT_EQ(json.at("bytes").to_number<std::size_t>(), text.size());
  EXPECT_TRUE(is_utf8(json_text(json)));
  EXPECT_FALSE(data_json(std::string(kMaxShownBytes, 'a'), "").at("truncated").as_bool());
}

TEST(MessageView, reads_both_modes_of_cloud_events) {
  const std::string trace = "4bf92f3577b34da6a3ce929d0e0e4736";
  const std::string traceparent = "00-" + trace + "-00f067aa0ba902b7-01";
  const skerry::kafka::Record binary{
      .topic = "t", .value = R"({"n":1})", .headers = {{"ce_id", "e1"}, {"traceparent", traceparent}}};
  const skerry::kafka::Record structured{.topic = "t",
                                         .value = R"({"id":"e1","data":{"n":1},"traceparent":")" + traceparent + "\"}",
                                         .headers = {{"content-type", "application/cloudevents+json; charset=utf-8"}}};
  for (const skerry::kafka::Record& record : {binary, structured}) {
    const boost::json::object json = message_json(record, nullptr);
    EXPECT_EQ(json.at("attributes").at("id").as_string(), "e1");
    EXPECT_EQ(json.at("trace_id").as_string(), trace);
    EXPECT_EQ(json.at("data").at("text").as_string(), R"({"n":1})");
  }
}

TEST(MessageView, escapes_binary_keys_and_headers) {
  const skerry::kafka::Record record{.topic = "t", .key = "\xff", .headers = {{"\xfe", "\xfd"}, {"traceparent", "no"}}};
  const boost::json::object json = message_json(record, nullptr);
  EXPECT_EQ(json.at("key").as_string(), "\\xff");
  EXPECT_EQ(json.at("trace_id").as_string(), "");
  EXPECT_TRUE(is_utf8(json_text(json)));
}

}  // namespace
}  // namespace skerry::platform
