// SPDX-License-Identifier: Apache-2.0
//
// Two value types for the SQL columns that the standard library has no type for: TimeOfDay for `time`, and Interval for
// PostgreSQL's `interval`. They map to JSON, parameters and SQL like those of skerry/base/model.h. For a fixed span of
// time, a std::chrono duration is simpler.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/base/model.h"

namespace skerry {

/// What a clock shows, without a date or a zone: "09:30:00". It is also read without the seconds.
struct TimeOfDay {
  /// From 0 to 24 hours, which stand for the end of the day.
  std::chrono::microseconds since_midnight{0};
  friend auto operator<=>(const TimeOfDay&, const TimeOfDay&) = default;
};

/// A span in the calendar, whose months and days have no fixed length. As text it follows ISO 8601: "P1Y2M3DT4H5M6S".
/// Each part has its own sign, and == compares the parts.
struct Interval {
  std::int32_t months = 0;
  std::int32_t days = 0;
  std::chrono::microseconds time{0};
  friend bool operator==(const Interval&, const Interval&) = default;
};

template <>
struct Mapping<TimeOfDay> {
  static constexpr std::string_view kFormat = "time-local";
  static constexpr std::string_view kPattern = R"([0-2][0-9]:[0-5][0-9](:[0-5][0-9](\.[0-9]{1,6})?)?)";
  static std::string encode(TimeOfDay time);
  static Result<TimeOfDay> decode(std::string_view text);
};

template <>
struct Mapping<Interval> {
  static constexpr std::string_view kFormat = "duration";
  static std::string encode(const Interval& interval);
  /// Also reads what PostgreSQL writes by default: "1 year 2 mons 3 days 04:05:06".
  static Result<Interval> decode(std::string_view text);
};

namespace internal {
template <>
inline constexpr bool kIsOwnValueType<TimeOfDay> = true;
template <>
inline constexpr bool kIsOwnValueType<Interval> = true;
}  // namespace internal

}  // namespace skerry
