// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/attribute.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <string>

#include "skerry/base/model.h"

namespace skerry::telemetry {
namespace {

TEST(BoundedText, truncates_at_character_boundary) {
  EXPECT_EQ(bounded_text("ab\xC3\xA4", 4), "ab\xC3\xA4");
  EXPECT_EQ(bounded_text("ab\xC3\xA4", 3), "ab");
  EXPECT_EQ(bounded_text("abc", 2), "ab");
}

TEST(FieldValue, clamps_numbers_that_int64_cannot_hold) {
  EXPECT_EQ(to_attribute_value(std::uint64_t{1} << 63), AttributeValue(std::numeric_limits<std::int64_t>::max()));
  EXPECT_EQ(to_attribute_value(-5), AttributeValue(std::int64_t{-5}));
  EXPECT_EQ(to_attribute_value(true), AttributeValue(true));
  EXPECT_EQ(to_attribute_value(2.5F), AttributeValue(2.5));
  EXPECT_EQ(to_attribute_value("text"), AttributeValue(std::string("text")));
}

enum class Phase : std::uint8_t { kInReview };
BOOST_DESCRIBE_ENUM(Phase, kInReview)

TEST(FieldValue, takes_what_is_a_string_in_json) {
  const auto first_of = [](std::initializer_list<Field> fields) { return to_attribute(*fields.begin()).value; };
  EXPECT_EQ(first_of({{"id", Uuid()}, {"other", Uuid::random()}}),
            AttributeValue("00000000-0000-0000-0000-000000000000"));
  EXPECT_EQ(to_attribute_value(Decimal{"19.90"}), AttributeValue("19.90"));
  EXPECT_EQ(to_attribute_value(std::chrono::sys_seconds()), AttributeValue("1970-01-01T00:00:00Z"));
  EXPECT_EQ(to_attribute_value(Phase::kInReview), AttributeValue("in_review"));
}

}  // namespace
}  // namespace skerry::telemetry
