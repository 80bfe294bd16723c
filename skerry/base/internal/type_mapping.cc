// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/type_mapping.h"

#include <fmt/format.h>

#include <algorithm>

#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/text.h"

namespace skerry::internal {
namespace {

__extension__ using WideCount = __int128;
using TickLimits = std::numeric_limits<std::int64_t>;

constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
// RFC 3339 has no later year, and PostgreSQL has no year 0.
constexpr std::chrono::sys_days kFirstMappedDay = std::chrono::year(1) / 1 / 1;
constexpr std::chrono::sys_days kLastMappedDay = std::chrono::year(9999) / 12 / 31;
constexpr std::chrono::sys_seconds kFirstMappedTime = kFirstMappedDay;
constexpr std::chrono::sys_seconds kEndOfMappedTimes = kLastMappedDay + std::chrono::days(1);
// No other time is written like these, because a count of nanoseconds does not reach their years.
constexpr std::string_view kMinTimeText = "0001-01-01T00:00:00.000000000Z";
constexpr std::string_view kMaxTimeText = "9999-12-31T23:59:59.999999999Z";

// This many digits of days still fit a WideCount of nanoseconds.
constexpr std::size_t kMaxDurationDigits = 24;

struct DurationUnit {
  std::string_view name;
  std::chrono::nanoseconds length;
};
constexpr std::array<DurationUnit, 7> kDurationUnits{{{"ns", std::chrono::nanoseconds(1)},
                                                      {"us", std::chrono::microseconds(1)},
                                                      {"ms", std::chrono::milliseconds(1)},
                                                      {"s", std::chrono::seconds(1)},
                                                      {"m", std::chrono::minutes(1)},
                                                      {"h", std::chrono::hours(1)},
                                                      {"d", std::chrono::days(1)}}};

// Removes a number and its unit from `text`, and returns the nanoseconds. parse_quantity would round them to a double.
std::optional<WideCount> take_nanoseconds(std::string_view& text) {
  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789."));
  text.remove_prefix(number.size());
  const std::string_view name = text.substr(0, text.find_first_of("0123456789"));
  text.remove_prefix(name.size());
  const auto* unit = std::ranges::find(kDurationUnits, name, &DurationUnit::name);
  std::string_view fraction = number;
  const std::string_view whole = take_until(fraction, '.');
  if (unit == kDurationUnits.end() || whole.empty() || number.ends_with('.') || fraction.contains('.') ||
      whole.size() + fraction.size() > kMaxDurationDigits) {
    return std::nullopt;
  }
  WideCount count = 0;
  for (const char digit : number) {
    if (digit != '.') count = 10 * count + (digit - '0');
  }
  count *= unit->length.count();
  for (std::size_t i = 0; i < fraction.size(); ++i, count /= 10) {
    if (count % 10 != 0) return std::nullopt;
  }
  return count;
}

bool is_mapped_time(std::int64_t ticks, std::int64_t ticks_per_second) {
  return ticks >= WideCount{kFirstMappedTime.time_since_epoch().count()} * ticks_per_second &&
         ticks < WideCount{kEndOfMappedTimes.time_since_epoch().count()} * ticks_per_second;
}

bool is_mapped_day(std::chrono::sys_days day) { return day >= kFirstMappedDay && day <= kLastMappedDay; }

std::string nearest_time_text(std::int64_t ticks, std::int64_t ticks_per_second) {
  const WideCount first = WideCount{kFirstMappedTime.time_since_epoch().count()} * ticks_per_second;
  const WideCount end = WideCount{kEndOfMappedTimes.time_since_epoch().count()} * ticks_per_second;
  const WideCount elapsed = std::clamp<WideCount>(ticks, first, end - 1) - first;
  unsigned digits = 0;
  for (std::int64_t rest = ticks_per_second; rest > 1; rest /= 10) ++digits;
  std::string text;
  append_rfc3339(text, kFirstMappedTime + std::chrono::seconds(static_cast<std::int64_t>(elapsed / ticks_per_second)),
                 static_cast<std::int64_t>(elapsed % ticks_per_second), digits);
  return text;
}

Error unreadable_time(std::string_view text) {
  std::string changed(text);
  std::ranges::replace(changed, ' ', '+');
  if (parse_rfc3339(changed))
    return Error::invalid_argument("expected a time with + before its zone; in a URL, write %2B");
  // With 1 for every digit, all parts are in range.
  std::ranges::replace_if(changed, [](char c) { return c >= '0' && c <= '9'; }, '1');
  if (parse_rfc3339(changed)) return Error::invalid_argument("expected a time that exists and is not a leap second");
  return Error::invalid_argument("expected a time with a zone, such as 2026-01-31T12:00:00Z");
}

}  // namespace

std::string enumerator_text(std::string_view name) {
  if (name.size() < 2 || name[0] != 'k' || name[1] < 'A' || name[1] > 'Z') return std::string(name);
  std::string snake;
  for (const char c : name.substr(1)) {
    const bool upper = c >= 'A' && c <= 'Z';
    if (upper && !snake.empty()) snake += '_';
    snake += to_lower(c);
  }
  return snake;
}

const char* unreadable_ticks(std::int64_t ticks, std::int64_t ticks_per_second) {
  if (is_mapped_time(ticks, ticks_per_second) || ticks == TickLimits::min() || ticks == TickLimits::max())
    return nullptr;
  return "a time outside the years 1 to 9999; for no limit, use max() or an empty std::optional";
}

std::string time_to_text(std::int64_t ticks, std::int64_t ticks_per_second) {
  if (is_mapped_time(ticks, ticks_per_second)) return nearest_time_text(ticks, ticks_per_second);
  if (ticks == TickLimits::min()) return std::string(kMinTimeText);
  if (ticks == TickLimits::max()) return std::string(kMaxTimeText);
  // No reader takes this for a time.
  return std::to_string(ticks);
}

Result<std::int64_t> time_from_text(std::string_view text, std::int64_t ticks_per_second) {
  if (ticks_per_second < kNanosPerSecond && text == kMinTimeText) return TickLimits::min();
  if (ticks_per_second < kNanosPerSecond && text == kMaxTimeText) return TickLimits::max();
  const std::optional<Rfc3339Time> time = parse_rfc3339(text);
  if (!time) return fail(unreadable_time(text));
  const WideCount ticks = WideCount{time->whole.time_since_epoch().count()} * ticks_per_second +
                          time->fraction.count() / (kNanosPerSecond / ticks_per_second);
  if (time->whole < kFirstMappedTime || time->whole >= kEndOfMappedTimes || ticks < TickLimits::min() ||
      ticks > TickLimits::max()) {
    return fail(Error::invalid_argument("expected a time from {} to {}",
                                        nearest_time_text(TickLimits::min(), ticks_per_second),
                                        nearest_time_text(TickLimits::max(), ticks_per_second)));
  }
  return static_cast<std::int64_t>(ticks);
}

std::string duration_to_text(std::int64_t ticks, std::chrono::nanoseconds tick) {
  const WideCount nanoseconds = WideCount{ticks} * (ticks < 0 ? -tick.count() : tick.count());
  const std::string seconds = fmt::format("{}.{:09}", nanoseconds / kNanosPerSecond, nanoseconds % kNanosPerSecond);
  return fmt::format("{}{}s", ticks < 0 ? "-" : "", trim_end(trim_end(seconds, "0"), "."));
}

Result<std::int64_t> duration_from_text(std::string_view text, std::chrono::nanoseconds tick, std::int64_t max_ticks) {
  const bool is_negative = text.starts_with('-');
  if (is_negative) text.remove_prefix(1);
  WideCount total = 0;
  do {
    const std::optional<WideCount> part = take_nanoseconds(text);
    if (!part) return fail(Error::invalid_argument("expected a duration with a unit, such as 30s or 1h30m"));
    total += *part;
    if (total / tick.count() > WideCount{max_ticks} + (is_negative ? 1 : 0)) {
      return fail(Error::invalid_argument("expected a duration of at most {}", duration_to_text(max_ticks, tick)));
    }
  } while (!text.empty());
  if (total % tick.count() != 0) {
    return fail(Error::invalid_argument("expected a multiple of {}", duration_to_text(1, tick)));
  }
  return static_cast<std::int64_t>((is_negative ? -total : total) / tick.count());
}

const char* StandardMapping<std::chrono::year_month_day>::unreadable(std::chrono::year_month_day date) {
  if (date.ok() && is_mapped_day(date)) return nullptr;
  return "a Date that is unset or no day of the years 1 to 9999; set it, or make it a std::optional";
}

std::string StandardMapping<std::chrono::year_month_day>::encode(std::chrono::year_month_day date) {
  return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()));
}

Result<std::chrono::year_month_day> StandardMapping<std::chrono::year_month_day>::decode(std::string_view text) {
  const std::optional<Rfc3339Time> time = parse_rfc3339(std::string(text) + "T00:00:00Z");
  if (!time || time->year == 0) return fail(Error::invalid_argument("expected a date, such as 2026-01-31"));
  return std::chrono::year_month_day(std::chrono::floor<std::chrono::days>(time->whole));
}

const char* StandardMapping<std::chrono::sys_days>::unreadable(std::chrono::sys_days day) {
  if (is_mapped_day(day) || day == std::chrono::sys_days::min() || day == std::chrono::sys_days::max()) return nullptr;
  return "a day outside the years 1 to 9999; for no limit, use max() or an empty std::optional";
}

std::string StandardMapping<std::chrono::sys_days>::encode(std::chrono::sys_days day) {
  if (is_mapped_day(day)) return StandardMapping<std::chrono::year_month_day>::encode(day);
  if (day == std::chrono::sys_days::min()) return "-infinity";
  if (day == std::chrono::sys_days::max()) return "infinity";
  return std::to_string(day.time_since_epoch().count());
}

Result<std::chrono::sys_days> StandardMapping<std::chrono::sys_days>::decode(std::string_view text) {
  if (text == "-infinity") return std::chrono::sys_days::min();
  if (text == "infinity") return std::chrono::sys_days::max();
  auto date = StandardMapping<std::chrono::year_month_day>::decode(text);
  if (!date) return fail(std::move(date));
  return std::chrono::sys_days(*date);
}

}  // namespace skerry::internal
