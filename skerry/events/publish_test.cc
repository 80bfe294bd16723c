// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/publish.h"

#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include "skerry/events/telemetry/flow.h"

namespace skerry::events {
namespace {

using google::protobuf::StringValue;

StringValue message(const std::string& text) {
  StringValue value;
  value.set_value(text);
  return value;
}

TEST(MakeEvent, defaults_unset_options) {
  const auto before = std::chrono::system_clock::now() - std::chrono::milliseconds(1);
  const auto made = make_event(message("hello"), "order", "o-1");
  ASSERT_TRUE(made.has_value()) << made.error().to_string();
  EXPECT_EQ(made->topic, "google.protobuf.StringValue");
  EXPECT_EQ(made->key, "o-1");
  const CloudEvent& event = made->event;
  EXPECT_EQ(event.type, "google.protobuf.StringValue");
  EXPECT_EQ(event.source, "order");
  EXPECT_EQ(event.subject, "o-1");
  EXPECT_EQ(event.id.size(), 32u);
  EXPECT_EQ(event.correlation_id, event.id);
  EXPECT_EQ(event.causation_id, "");
  EXPECT_EQ(event.sequence, std::nullopt);
  EXPECT_GE(*event.time, before);
  EXPECT_LE(*event.time, std::chrono::system_clock::now());
  StringValue read;
  ASSERT_TRUE(read.ParseFromString(event.data));
  EXPECT_EQ(read.value(), "hello");
}

TEST(MakeEvent, applies_options) {
  const auto time = parse_time("2026-01-01T00:00:00Z");
  const auto made = make_event(message("x"), "order", "o-1",
                               {.topic = "shop.orders",
                                .id = "fixed",
                                .subject = "s",
                                .sequence = 5,
                                .time = time,
                                .correlation_id = "flow",
                                .causation_id = "cause"});
  ASSERT_TRUE(made.has_value());
  EXPECT_EQ(made->topic, "shop.orders");
  const CloudEvent expected{.id = "fixed",
                            .source = "order",
                            .type = "google.protobuf.StringValue",
                            .time = time,
                            .subject = "s",
                            .sequence = 5,
                            .correlation_id = "flow",
                            .causation_id = "cause",
                            .data = message("x").SerializeAsString()};
  EXPECT_EQ(made->event, expected);
}

TEST(MakeEvent, assigns_unique_ids) {
  EXPECT_NE(make_event(message("x"), "order", "k")->event.id, make_event(message("x"), "order", "k")->event.id);
}

TEST(MakeEvent, records_currently_handled_event_as_cause) {
  const CloudEvent cause{.id = "cause", .source = "order", .type = "t", .correlation_id = "flow"};
  {
    internal::FlowGuard handling(cause);
    const auto made = make_event(message("x"), "payment", "k");
    EXPECT_EQ(made->event.correlation_id, "flow");
    EXPECT_EQ(made->event.causation_id, "cause");
  }
  EXPECT_EQ(make_event(message("x"), "payment", "k")->event.causation_id, "");
}

TEST(MakeEvent, event_without_flow_starts_a_new_flow) {
  internal::FlowGuard handling(CloudEvent{.id = "cause", .source = "order", .type = "t"});
  const auto made = make_event(message("x"), "payment", "k");
  EXPECT_EQ(made->event.correlation_id, "cause");
  EXPECT_EQ(made->event.causation_id, "cause");
}

TEST(MakeEvent, tolerates_invalid_caller_baggage) {
  const telemetry::BaggageGuard baggage(
      telemetry::Baggage().with("correlationid", "a\nb").with("causationid", std::string(kMaxAttributeBytes + 1, 'x')));
  const auto made = make_event(message("x"), "payment", "k");
  ASSERT_TRUE(made.has_value());
  EXPECT_EQ(made->event.correlation_id, made->event.id);
  EXPECT_EQ(made->event.causation_id, "");
}

TEST(MakeEvent, rejects_invalid_topic_name) {
  for (const std::string& topic : {std::string("a b"), std::string("a/b"), std::string("."), std::string(".."),
                                   std::string("\xc3\xbc"), std::string(250, 'a')}) {
    const auto made = make_event(message("x"), "order", "k", {.topic = topic});
    ASSERT_FALSE(made.has_value()) << topic;
    EXPECT_EQ(made.error().code(), Code::kInvalidArgument);
  }
}

TEST(MakeEvent, rejects_attributes_that_would_not_round_trip) {
  EXPECT_EQ(make_event(message("x"), "", "k").error().code(), Code::kInvalidArgument);
  EXPECT_EQ(make_event(message("x"), "order", "a\nb").error().code(), Code::kInvalidArgument);
  EXPECT_EQ(make_event(message("x"), "order", "k", {.sequence = 0}).error().code(), Code::kInvalidArgument);
}

TEST(MakeEvent, rejects_event_over_kafka_size_limit) {
  const auto small = make_event(message(std::string(kMaxEventBytes - 1024, 'x')), "order", "k");
  EXPECT_TRUE(small.has_value());
  const auto large = make_event(message(std::string(kMaxEventBytes, 'x')), "order", "k");
  ASSERT_FALSE(large.has_value());
  EXPECT_EQ(large.error().code(), Code::kResourceExhausted);
}

TEST(MakeEvent, the_size_limit_is_an_option) {
  const auto large = message(std::string(2'000'000, 'x'));
  EXPECT_TRUE(make_event(large, "order", "k").error().message().contains("max_event_bytes"));
  EXPECT_TRUE(make_event(large, "order", "k", {.max_event_bytes = 2 << 20}).has_value());
  EXPECT_EQ(make_event(large, "order", "k", {.max_event_bytes = 9 << 20}).error().code(), Code::kInvalidArgument);
}

TEST(ToRecord, carries_the_event_in_headers_key_and_value) {
  const auto made = make_event(message("x"), "order", "o-1", {.topic = "shop.orders"});
  const kafka::Record record = internal::to_record(*made);
  EXPECT_EQ(record.topic, "shop.orders");
  EXPECT_EQ(record.key, "o-1");
  EXPECT_EQ(record.partition, std::nullopt);
  EXPECT_EQ(*decode_event(record.headers, *record.value), made->event);
}

TEST(ToRecord, omits_key_when_unset) {
  EXPECT_EQ(internal::to_record(*make_event(message("x"), "order", "")).key, std::nullopt);
}

}  // namespace
}  // namespace skerry::events
