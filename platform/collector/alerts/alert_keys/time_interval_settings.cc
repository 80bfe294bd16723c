// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/time_interval_settings.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "platform/settings/fields.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/schedule/internal/timetable.h"

namespace skerry::platform::collector {
namespace {

std::optional<int> calendar_number(CalendarUnit unit, std::string_view text) {
  constexpr std::array<std::string_view, 7> kWeekdays{"sunday",   "monday", "tuesday", "wednesday",
                                                      "thursday", "friday", "saturday"};
  constexpr std::array<std::string_view, 12> kMonths{"january",   "february", "march",    "april",
                                                     "may",       "june",     "july",     "august",
                                                     "september", "october",  "november", "december"};
  const std::string word = lower_case(trim(text));
  const auto index_in = [&](std::span<const std::string_view> names) {
    return static_cast<int>(std::ranges::find(names, word) - names.begin());
  };
  const auto within = [](int number, int min, int max) {
    return number >= min && number <= max ? std::optional(number) : std::nullopt;
  };
  const std::optional<int> number = parse_number<int>(word);
  if (unit == CalendarUnit::kWeekday) return within(index_in(kWeekdays), 0, 6);
  if (unit == CalendarUnit::kMonth) return within(number.value_or(index_in(kMonths) + 1), 1, 12);
  if (number.value_or(0) == 0) return std::nullopt;
  return unit == CalendarUnit::kYear ? within(*number, 1970, 9999) : within(*number, -31, 31);
}

}  // namespace

Result<TimeOfDay> TimeOfDay::parse(std::string_view text) {
  const std::optional<unsigned> hours = parse_number<unsigned>(take_until(text, ':'));
  const std::optional<unsigned> minutes = parse_number<unsigned>(text);
  if (!hours || !minutes || text.size() != 2 || *minutes > 59 || *hours > (*minutes == 0 ? 24U : 23U)) {
    return fail(Error::invalid_argument("expected a time from 00:00 to 24:00"));
  }
  return TimeOfDay{static_cast<int>(*hours * 60 + *minutes)};
}

void TimeOfDayRange::declare(Fields& fields) {
  fields.required("start_time", start_time, "The first minute, such as `22:00`.");
  fields.required("end_time", end_time, "The minute after the last, up to `24:00`.");
  if (start_time.minutes >= end_time.minutes) {
    fields.refuse("end_time", "expected a time after start_time; write a night as two ranges, to 24:00 and from 00:00");
  }
}

template <CalendarUnit Unit>
Result<CalendarRange<Unit>> CalendarRange<Unit>::parse(std::string_view text) {
  constexpr std::array<std::string_view, 4> kExamples{"monday or monday:friday",
                                                      "1, 1:15 or -3:-1, from 1 to 31 or -31 to -1",
                                                      "may, 5 or may:august", "2030 or 2030:2032"};
  const std::size_t colon = text.find(':');
  const std::optional<int> first = calendar_number(Unit, text.substr(0, colon));
  const std::optional<int> last =
      colon == std::string_view::npos ? first : calendar_number(Unit, text.substr(colon + 1));
  if (!first || !last) {
    return fail(
        Error::invalid_argument("expected a value or a range such as {}", kExamples[static_cast<std::size_t>(Unit)]));
  }
  const auto in_longest_month = [](int day) { return day < 0 ? 32 + day : day; };
  if (in_longest_month(*first) > in_longest_month(*last) || (*first < 0 && *last > 0)) {
    return fail(Error::invalid_argument("the range ends before it begins{}; write it as two",
                                        Unit == CalendarUnit::kWeekday ? ", since a week begins on sunday" : ""));
  }
  return CalendarRange{*first, *last};
}

Result<IntervalLocation> IntervalLocation::parse(std::string_view text) {
  Result<schedule::internal::ZoneOffsets> offsets = schedule::internal::load_zone_offsets(std::string(text));
  if (!offsets) return fail(std::move(offsets));
  return IntervalLocation{*std::move(offsets)};
}

bool TimeInterval::contains(std::chrono::sys_seconds time) const {
  if (location.offset_at) time += std::chrono::seconds(location.offset_at(time.time_since_epoch().count()));
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const auto month_length =
      static_cast<int>(static_cast<unsigned>((date.year() / date.month() / std::chrono::last).day()));
  const auto has = [month_length](const auto& ranges, auto unit) {
    const auto bound = [month_length](int written) { return written < 0 ? month_length + 1 + written : written; };
    const auto number = static_cast<int>(unit);
    return ranges.empty() || std::ranges::any_of(ranges, [&](const auto& range) {
             return number >= bound(range.first) && number <= bound(range.last);
           });
  };
  const auto has_minute =
      [minute = std::chrono::floor<std::chrono::minutes>(time - day).count()](const TimeOfDayRange& range) {
        return minute >= range.start_time.minutes && minute < range.end_time.minutes;
      };
  return (times.empty() || std::ranges::any_of(times, has_minute)) &&
         has(weekdays, std::chrono::weekday(day).c_encoding()) &&
         has(days_of_month, static_cast<unsigned>(date.day())) && has(months, static_cast<unsigned>(date.month())) &&
         has(years, date.year());
}

void TimeInterval::declare(Fields& fields) {
  fields.add("times", times, "Ranges of the time of day.");
  fields.add("weekdays", weekdays, "Days or ranges, such as `monday:friday`.");
  fields.add("days_of_month", days_of_month, "Days or ranges, such as `1:5`. `-1` is the last day.");
  fields.add("months", months, "Months or ranges, by name or number.");
  fields.add("years", years, "Years or ranges, such as `2030:2032`.");
  fields.add("location", location, "The time zone, such as `Europe/Oslo`, `+08:00` or `Local`. The default is UTC.");
}

bool NamedTimeIntervals::contains(std::chrono::sys_seconds time) const {
  return std::ranges::any_of(time_intervals, [time](const TimeInterval& one) { return one.contains(time); });
}

void NamedTimeIntervals::declare(Fields& fields) {
  fields.required("name", name, "The name that routes use.");
  fields.required("time_intervals", time_intervals, "The times. One of these entries must match, with all its keys.");
}

}  // namespace skerry::platform::collector
