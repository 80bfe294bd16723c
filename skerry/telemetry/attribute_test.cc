// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/attribute.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>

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

}  // namespace
}  // namespace skerry::telemetry
