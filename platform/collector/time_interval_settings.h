// SPDX-License-Identifier: Apache-2.0
//
// The `time_intervals` of Alertmanager: the times at which a route is muted or active.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// "22:30", from 00:00 to 24:00.
struct TimeOfDay {
  int minutes = 0;
  static Result<TimeOfDay> parse(std::string_view text);
};

/// The end is not included.
struct TimeOfDayRange {
  TimeOfDay start_time;
  TimeOfDay end_time;
  void declare(Fields& fields);
};

enum class CalendarUnit : std::uint8_t { kWeekday, kDayOfMonth, kMonth, kYear };

/// "monday" or "monday:friday". Both ends are included. Sunday is 0, and a negative day counts from the month's end.
template <CalendarUnit Unit>
struct CalendarRange {
  int first = 0;
  int last = 0;
  static Result<CalendarRange> parse(std::string_view text);
};

struct IntervalLocation {
  /// Seconds east of UTC at a time. Null for UTC.
  std::function<std::int64_t(std::int64_t)> offset_at = nullptr;
  /// Blocks to read the zone.
  static Result<IntervalLocation> parse(std::string_view text);
};

/// A time must be in one range of each list that is not empty.
struct TimeInterval {
  std::vector<TimeOfDayRange> times = {};
  std::vector<CalendarRange<CalendarUnit::kWeekday>> weekdays = {};
  std::vector<CalendarRange<CalendarUnit::kDayOfMonth>> days_of_month = {};
  std::vector<CalendarRange<CalendarUnit::kMonth>> months = {};
  std::vector<CalendarRange<CalendarUnit::kYear>> years = {};
  IntervalLocation location = {};

  bool contains(std::chrono::sys_seconds time) const;
  void declare(Fields& fields);
};

struct NamedTimeIntervals {
  std::string name;
  std::vector<TimeInterval> time_intervals = {};

  bool contains(std::chrono::sys_seconds time) const;
  void declare(Fields& fields);
};

}  // namespace skerry::platform::collector
