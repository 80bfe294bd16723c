// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/rfc3339.h"

#include <gtest/gtest.h>

namespace skerry {
namespace {

TEST(Rfc3339, writes_all_places_of_the_precision_and_rounds_down) {
  const std::chrono::sys_time<std::chrono::nanoseconds> time{std::chrono::nanoseconds(1'700'000'000'009'999'900)};
  EXPECT_EQ(format_rfc3339<std::chrono::seconds>(time), "2023-11-14T22:13:20Z");
  EXPECT_EQ(format_rfc3339<std::chrono::milliseconds>(time), "2023-11-14T22:13:20.009Z");
  EXPECT_EQ(format_rfc3339<std::chrono::nanoseconds>(time), "2023-11-14T22:13:20.009999900Z");
  std::string line = "at ";
  append_rfc3339<std::chrono::microseconds>(line, time);
  EXPECT_EQ(line, "at 2023-11-14T22:13:20.009999Z");
}

TEST(Rfc3339, writes_times_before_1970_and_far_ahead) {
  EXPECT_EQ(format_rfc3339<std::chrono::milliseconds>(-1), "1969-12-31T23:59:59.999Z");
  EXPECT_EQ(format_rfc3339<std::chrono::seconds>(-62'135'596'800), "0001-01-01T00:00:00Z");
  EXPECT_EQ(format_rfc3339<std::chrono::seconds>(1'700'000'000'000), "55840-11-08T22:13:20Z");
}

TEST(Rfc3339, reads_offsets_and_fractions) {
  for (const char* text : {"2023-11-14T22:13:20.25Z", "2023-11-14t22:13:20.2500000009z", "2023-11-15T03:43:20.25+05:30",
                           "2023-11-14T21:43:20.25-00:30"}) {
    const Rfc3339Time time = parse_rfc3339(text).value();
    EXPECT_EQ(time.whole.time_since_epoch().count(), 1'700'000'000) << text;
    EXPECT_EQ(time.fraction.count(), 250'000'000) << text;
  }
  EXPECT_EQ(parse_rfc3339("9999-12-31T23:59:59-01:00").value().year, 9999);
}

TEST(Rfc3339, refuses_other_forms_and_times_that_do_not_exist) {
  for (const char* text :
       {"", "2024-02-29", "2024-02-29T00:00:00", "2024-02-29 00:00:00Z", "2023-02-29T00:00:00Z", "2024-2-29T00:00:00Z",
        "2024-02-29T24:00:00Z", "2024-02-29T00:60:00Z", "2024-02-29T00:00:60Z", "2024-02-29T00:00:00Z ",
        "2024-02-29T00:00:00+24:00", "2024-02-29T00:00:00+0100", "2024-02-29T00:00:00.Z"}) {
    EXPECT_FALSE(parse_rfc3339(text)) << text;
  }
  EXPECT_TRUE(parse_rfc3339("2024-02-29T00:00:00.Z", EmptyFraction::kAccept));
}

}  // namespace
}  // namespace skerry
