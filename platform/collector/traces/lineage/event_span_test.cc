// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/lineage/event_span.h"

#include <gtest/gtest.h>

#include "platform/collector/testing/events.h"

namespace skerry::platform::collector {
namespace {

using fixtures::make_span;
using fixtures::process_span;
using fixtures::publish_span;
using fixtures::SpanSpec;

TEST(EventSpan, producer_span_describes_published_event) {
  const auto span = event_span_of(make_span(publish_span({}, {.id = "e1", .cause = "e0"})));
  ASSERT_TRUE(span.has_value());
  EXPECT_EQ(span->role, EventSpan::Role::kPublished);
  EXPECT_EQ(span->event, (EventKey{.source = "/order", .id = "e1"}));
  EXPECT_EQ(span->type, "shop.e1");
  EXPECT_EQ(span->topic, "orders");
  EXPECT_EQ(span->key, "order-7");
  EXPECT_EQ(span->correlation_id, "flow-1");
  EXPECT_EQ(span->causation_id, "e0");
  EXPECT_EQ(span->group, "");
  EXPECT_EQ(span->attempt, 0U);
}

TEST(EventSpan, consumer_span_identifies_handler_and_attempt) {
  const auto span =
      event_span_of(make_span(process_span({}, {.id = "e1", .group = "points", .attempt = 3, .outcome = "stale"})));
  ASSERT_TRUE(span.has_value());
  EXPECT_EQ(span->role, EventSpan::Role::kHandled);
  EXPECT_EQ(span->group, "points");
  EXPECT_EQ(span->attempt, 3U);
  EXPECT_EQ(span->outcome, "stale");
}

TEST(EventSpan, ignores_invalid_attempt_number) {
  for (const std::int64_t attempt :
       {std::int64_t{-1}, std::int64_t{1} << 32, std::numeric_limits<std::int64_t>::max()}) {
    const auto span = event_span_of(make_span(process_span({}, {.id = "e1", .attempt = attempt})));
    EXPECT_EQ(span->attempt, 0U) << attempt;
  }
  SpanSpec text = process_span({}, {.id = "e1"});
  text.attributes.emplace_back("skerry.event.attempt", "two");
  EXPECT_EQ(event_span_of(make_span(text))->attempt, 0U);
}

TEST(EventSpan, semantic_convention_attributes_suffice) {
  const auto span = event_span_of(
      make_span({.kind = OtlpSpan::SPAN_KIND_PRODUCER,
                 .attributes = {{"messaging.message.id", "m1"}, {"cloudevents.event_causationid", "m0"}}}));
  ASSERT_TRUE(span.has_value());
  EXPECT_EQ(span->event, (EventKey{.source = "", .id = "m1"}));
  EXPECT_EQ(span->causation_id, "m0");
}

TEST(EventSpan, ignores_unrelated_spans) {
  EXPECT_FALSE(event_span_of(make_span({.kind = OtlpSpan::SPAN_KIND_PRODUCER})).has_value());
  EXPECT_FALSE(event_span_of(make_span({.attributes = {{"messaging.message.id", "m1"}}})).has_value());
  // A consumer that only received it.
  SpanSpec received = fixtures::event_span({.kind = OtlpSpan::SPAN_KIND_CONSUMER}, {.id = "e1"});
  EXPECT_FALSE(event_span_of(make_span(received)).has_value());
  received.attributes.emplace_back("messaging.operation.type", "receive");
  EXPECT_FALSE(event_span_of(make_span(received)).has_value());
}

}  // namespace
}  // namespace skerry::platform::collector
