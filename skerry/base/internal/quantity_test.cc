// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/quantity.h"

#include <gtest/gtest.h>

namespace skerry {
namespace {

constexpr QuantityUnit kLengths[] = {{"mm", 1}, {"m", 1000}};

TEST(Quantity, is_one_number_with_a_known_unit) {
  EXPECT_EQ(parse_quantity("1.5m", {.units = kLengths}), 1500);
  for (const char* text : {"", "0", "m", "1km", "1M", "-1m", "+1m", "nanm", " 1m", "1m ", "1m1mm", "1 m", "1e3m"}) {
    EXPECT_EQ(parse_quantity(text, {.units = kLengths}), std::nullopt) << text;
  }
}

TEST(Quantity, the_syntax_may_allow_an_exponent_or_one_space) {
  EXPECT_EQ(parse_quantity("2e1mm", {.units = kLengths, .allows_exponent = true}), 20);
  EXPECT_EQ(parse_quantity("2 mm", {.units = kLengths, .allows_space = true}), 2);
  EXPECT_EQ(parse_quantity("2  mm", {.units = kLengths, .allows_space = true}), std::nullopt);
}

TEST(Quantity, each_part_of_a_sum_needs_a_unit) {
  EXPECT_EQ(parse_quantity_sum("5mm2m", {.units = kLengths}), 2005);
  EXPECT_EQ(parse_quantity_sum("0", {.units = kLengths}), 0);
  for (const char* text : {"", "1", "1m5", "1m 5mm", "1m.5mm"}) {
    EXPECT_EQ(parse_quantity_sum(text, {.units = kLengths}), std::nullopt) << text;
  }
}

TEST(Quantity, a_flag_is_checked_against_its_limit_and_then_rounded) {
  EXPECT_EQ(parse_flag_duration("0").value().count(), 0);
  EXPECT_EQ(parse_flag_duration("1.6ms").value().count(), 2);
  EXPECT_EQ(parse_flag_duration("0.5h").value().count(), 1'800'000);
  EXPECT_TRUE(parse_flag_duration("1e3ms", std::chrono::seconds(1)));
  EXPECT_FALSE(parse_flag_duration("1000.1ms", std::chrono::seconds(1)));
  for (const char* text : {"5", "1d", "1h30m", "infs", "876001h"}) EXPECT_FALSE(parse_flag_duration(text)) << text;
}

TEST(Quantity, go_durations_range_from_nanoseconds_to_weeks) {
  EXPECT_EQ(parse_go_nanoseconds("1s2ms3us4µs5ns"), 1'002'007'005);
  EXPECT_EQ(parse_go_nanoseconds("1w1d1h.5m"), 694'830e9);
  EXPECT_EQ(parse_go_nanoseconds("1s-1ms"), std::nullopt);
}

}  // namespace
}  // namespace skerry
