// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/time_types.h"

#include <gtest/gtest.h>

#include <chrono>
#include <limits>
#include <string>
#include <string_view>

namespace skerry::time_types_test {

using namespace std::chrono_literals;

template <class T>
std::string again(std::string_view text) {
  const Result<T> read = Mapping<T>::decode(text);
  return read ? fmt::format("{}", *read) : read.error().message();
}

TEST(TimeOfDay, is_read_with_or_without_seconds) {
  EXPECT_EQ(parse_json<TimeOfDay>(R"("09:30")")->since_midnight, 9h + 30min);
  EXPECT_EQ(again<TimeOfDay>("23:59:59.500000"), "23:59:59.5");
  EXPECT_EQ(again<TimeOfDay>("00:00:10.000001"), "00:00:10.000001");
  EXPECT_EQ(again<TimeOfDay>("24:00:00"), "24:00:00");
  for (const char* text : {"", "9:30", "09:3", "09:30:", "09:30:5", "09:60", "09:30:60", "24:00:01", "-1:00:00",
                           "09:30:00Z", "09:30:00+01", "09:30:00.", "09:30:00.1234567"}) {
    EXPECT_TRUE(again<TimeOfDay>(text).starts_with("expected a time of day")) << text;
  }
}

TEST(Interval, keeps_months_days_and_time_apart) {
  EXPECT_EQ(parse_json<Interval>(R"("P1Y2M3DT4H5M6.5S")"), (Interval{14, 3, 4h + 5min + 6500ms}));
  EXPECT_EQ(again<Interval>("P2WT36H"), "P14DT36H");
  EXPECT_EQ(again<Interval>("-P1MT0.5S"), "P-1MT-0.5S");
  EXPECT_EQ(again<Interval>("PT1.5H"), "PT1H30M");
  EXPECT_EQ(again<Interval>("P0D"), "PT0S");
  EXPECT_EQ(again<Interval>("-1 years -2 mons +3 days -104:05:06.25"), "P-1Y-2M3DT-104H-5M-6.25S");
  EXPECT_EQ(again<Interval>("1 day"), "P1D");
  using Count = std::numeric_limits<std::int32_t>;
  const Interval extreme{Count::min(), Count::max(), std::chrono::microseconds::min()};
  EXPECT_EQ(parse_json<Interval>(to_json(extreme)), extreme);
}

TEST(Interval, refuses_what_it_would_have_to_guess) {
  for (const char* text : {"", "P", "PT", "P1DT", "P1", "P1H", "P1D1M", "P0.5M", "1-2", "3 4:05:06", "@ 1 day", "1h"})
    EXPECT_TRUE(again<Interval>(text).starts_with("expected an interval")) << text;
  EXPECT_EQ(again<Interval>("P999999999Y"), "the interval is too long");
}

}  // namespace skerry::time_types_test
