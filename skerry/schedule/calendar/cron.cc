// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/calendar/cron.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <vector>

#include "skerry/base/internal/quantity.h"
#include "skerry/base/internal/text.h"

namespace skerry::schedule::internal {
namespace {

constexpr std::int64_t kHourSeconds = 3600;
constexpr std::int64_t kDaySeconds = 24 * kHourSeconds;

// Removes `wanted` if `text` starts with it.
bool take_character(std::string_view& text, char wanted) {
  if (!text.starts_with(wanted)) return false;
  text.remove_prefix(1);
  return true;
}

// Removes the digits that `text` starts with, if their value is in the range.
std::optional<unsigned> take_number(std::string_view& text, unsigned min, unsigned max) {
  unsigned value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || value < min || value > max) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return value;
}

// The rarest date, a fifth Monday in February, can be 40 years away.
constexpr std::chrono::days kMaxCronSearch{41 * 366};

struct CronField {
  std::string_view name;
  unsigned min, max;
  /// Three letters for each value from `min`.
  std::string_view names = {};
};
constexpr CronField kCronFields[] = {{"second", 0, 59},
                                     {"minute", 0, 59},
                                     {"hour", 0, 23},
                                     {"day of the month", 1, 31},
                                     {"month", 1, 12, "JANFEBMARAPRMAYJUNJULAUGSEPOCTNOVDEC"},
                                     {"day of the week", 0, 7, "SUNMONTUEWEDTHUFRISAT"}};
constexpr std::size_t kDayField = 3;
constexpr std::size_t kWeekdayField = 5;

bool has_bit(std::uint64_t bits, std::int64_t index) { return (bits >> index & 1) != 0; }
bool is_any_value(std::string_view field) { return field == "*" || field == "?" || field == "*/1"; }

std::optional<unsigned> take_value(std::string_view& text, const CronField& field) {
  for (unsigned at = 0; at < field.names.size(); at += 3) {
    if (!equals_ignoring_case(text.substr(0, 3), field.names.substr(at, 3))) continue;
    text.remove_prefix(3);
    return field.min + at / 3;
  }
  return take_number(text, field.min, field.max);
}

// One item of a list. Zero if it is malformed.
std::uint64_t take_item(std::string_view& text, std::size_t index) {
  const CronField& field = kCronFields[index];
  const bool is_weekday = index == kWeekdayField;
  if (index == kDayField && take_character(text, 'L')) return 1;
  std::optional<unsigned> first = field.min;
  std::optional<unsigned> last = is_weekday ? 6 : field.max;
  if (!take_character(text, '*') && !((is_weekday || index == kDayField) && take_character(text, '?'))) {
    first = take_value(text, field);
    if (!first) return 0;
    if (is_weekday && take_character(text, '#')) {
      const auto week = take_number(text, 1, 5);
      return week ? std::uint64_t{1} << (8 * *week + *first % 7) : 0;
    }
    if (take_character(text, '-')) {
      last = take_value(text, field);
      if (is_weekday && last == 0U && *first > 0) last = 7;
    } else if (!text.starts_with('/')) {
      last = first;
    }
  }
  const auto step = take_character(text, '/') ? take_number(text, 1, field.max - field.min + 1) : 1U;
  if (!last || !step) return 0;
  std::uint64_t bits = 0;
  for (unsigned value = *first; value <= *last; value += *step) {
    bits |= std::uint64_t{1} << (is_weekday ? value % 7 : value);
  }
  return bits;
}

Result<std::uint64_t> parse_field(std::string_view text, std::size_t index) {
  std::uint64_t bits = 0;
  for (std::string_view rest = text; const std::uint64_t item = take_item(rest, index);) {
    bits |= item;
    if (rest.empty()) return bits;
    if (!take_character(rest, ',')) break;
  }
  const CronField& field = kCronFields[index];
  return fail(Error::invalid_argument(R"({}: expected *, or values, ascending ranges and steps within {}-{}, got "{}")",
                                      field.name, field.min, field.max, text));
}

}  // namespace

Result<Cron> Cron::parse_shorthand(std::string_view text) {
  if (text == "@hourly") return parse("0 * * * *");
  if (text == "@daily" || text == "@midnight") return parse("0 0 * * *");
  if (text == "@weekly") return parse("0 0 * * SUN");
  if (text == "@monthly") return parse("0 0 1 * *");
  if (text == "@yearly" || text == "@annually") return parse("0 0 1 1 *");
  if (take_until(text, ' ') != "@every") {
    return fail(Error::invalid_argument("expected @hourly, @daily, @weekly, @monthly, @yearly or @every DURATION"));
  }
  const double seconds = std::round(parse_go_nanoseconds(trim(text)).value_or(0) / 1e6) / 1e3;
  if (seconds < 1 || seconds > 366 * kDaySeconds || seconds != std::floor(seconds)) {
    return fail(Error::invalid_argument("expected an interval of whole seconds from 1s to 366d, such as 1h30m"));
  }
  Cron cron;
  cron.interval_ = static_cast<std::int64_t>(seconds);
  return cron;
}

Result<Cron> Cron::parse(std::string_view text) {
  text = trim(text, " \t\r\n");
  if (text.starts_with('@')) return parse_shorthand(text);
  if (text.contains("TZ=")) return fail(Error::invalid_argument("set the time zone in the option `zone`"));
  std::vector<std::string_view> words;
  for (; !text.empty(); text = trim(text.substr(words.back().size()))) {
    words.push_back(text.substr(0, text.find_first_of(" \t")));
  }
  if (words.size() == 5) words.insert(words.begin(), "0");
  if (words.size() != 6) {
    return fail(Error::invalid_argument(
        "expected 5 fields (minute, hour, day, month, weekday), or 6 with the second first; got {}", words.size()));
  }
  Cron cron;
  std::uint64_t* fields[] = {&cron.seconds_, &cron.minutes_, &cron.hours_, &cron.days_, &cron.months_, &cron.weekdays_};
  for (std::size_t i = 0; i < words.size(); ++i) {
    Result<std::uint64_t> bits = parse_field(words[i], i);
    if (!bits) return fail(std::move(bits));
    *fields[i] = *bits;
  }
  cron.day_or_weekday_ = !is_any_value(words[kDayField]) && !is_any_value(words[kWeekdayField]);
  if (cron.day_or_weekday_ && (words[kDayField].contains('*') || words[kWeekdayField].contains('*'))) {
    return fail(Error::invalid_argument(
        "schedulers disagree on whether this needs both the day and the weekday; for either, write a range for the *"));
  }
  if (!cron.first_from(0)) return fail(Error::invalid_argument("no month has this day, so the job would never run"));
  return cron;
}

bool Cron::matches_every_hour() const {
  return interval_ != 0 ? interval_ <= kHourSeconds : std::popcount(hours_) == 24;
}

bool Cron::matches_day(std::chrono::sys_days day) const {
  const std::chrono::year_month_day date(day);
  if (!has_bit(months_, static_cast<unsigned>(date.month()))) return false;
  const auto number = static_cast<unsigned>(date.day());
  const unsigned weekday = std::chrono::weekday(day).c_encoding();
  const bool is_last = date.day() == (date.year() / date.month() / std::chrono::last).day();
  const bool by_day = has_bit(days_, number) || (is_last && has_bit(days_, 0));
  const bool by_weekday = has_bit(weekdays_, weekday) || has_bit(weekdays_, 8 * ((number + 6) / 7) + weekday);
  return day_or_weekday_ ? by_day || by_weekday : by_day && by_weekday;
}

std::optional<std::int64_t> Cron::first_from(std::int64_t time) const {
  using std::chrono::days;
  if (interval_ != 0) return time + (interval_ - time % interval_) % interval_;
  const auto first = std::chrono::floor<days>(std::chrono::sys_seconds(std::chrono::seconds(time)));
  for (auto day = first; day < first + kMaxCronSearch; day += days(1)) {
    if (!matches_day(day)) continue;
    const std::int64_t midnight = day.time_since_epoch().count() * kDaySeconds;
    for (std::int64_t at = std::max<std::int64_t>(time - midnight, 0); at < kDaySeconds;) {
      if (!has_bit(hours_, at / kHourSeconds)) {
        at += kHourSeconds - at % kHourSeconds;
      } else if (!has_bit(minutes_, at / 60 % 60)) {
        at += 60 - at % 60;
      } else if (!has_bit(seconds_, at % 60)) {
        ++at;
      } else {
        return midnight + at;
      }
    }
  }
  return std::nullopt;
}

}  // namespace skerry::schedule::internal
