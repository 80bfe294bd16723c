// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/rfc3339.h"

#include <fmt/format.h>

namespace skerry {
namespace {

// Removes `digits` digits and then one of the `separators`, if there are any, from the start of `text`.
std::optional<int> take_field(std::string_view& text, std::size_t digits, std::string_view separators) {
  if (text.size() < digits) return std::nullopt;
  int number = 0;
  for (const char digit : text.substr(0, digits)) {
    if (digit < '0' || digit > '9') return std::nullopt;
    number = 10 * number + (digit - '0');
  }
  text.remove_prefix(digits);
  if (separators.empty()) return number;
  if (text.empty() || !separators.contains(text.front())) return std::nullopt;
  text.remove_prefix(1);
  return number;
}

std::optional<std::chrono::minutes> parse_zone(std::string_view text) {
  if (text == "Z" || text == "z") return std::chrono::minutes(0);
  if (!text.starts_with('+') && !text.starts_with('-')) return std::nullopt;
  const int sign = text.front() == '-' ? -1 : 1;
  text.remove_prefix(1);
  const std::optional<int> hours = take_field(text, 2, ":");
  const std::optional<int> minutes = take_field(text, 2, "");
  if (!hours || !minutes || !text.empty() || *hours > 23 || *minutes > 59) return std::nullopt;
  return std::chrono::minutes(sign * (*hours * 60 + *minutes));
}

}  // namespace

void append_rfc3339(std::string& out, std::chrono::sys_seconds time, std::int64_t fraction, unsigned digits) {
  // std::chrono::year has only 16 bits, but the calendar repeats itself after 400 years.
  constexpr std::chrono::years kEra{400};
  const std::int64_t eras = time.time_since_epoch() / kEra;
  time -= eras * kEra;
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  fmt::memory_buffer text;
  fmt::format_to(fmt::appender(text), "{:04}-{:02}-{:02}T{:02}:{:02}:{:02}",
                 static_cast<int>(date.year()) + eras * kEra.count(), static_cast<unsigned>(date.month()),
                 static_cast<unsigned>(date.day()), clock.hours().count(), clock.minutes().count(),
                 clock.seconds().count());
  if (digits > 0) fmt::format_to(fmt::appender(text), ".{:0{}}", fraction, digits);
  text.push_back('Z');
  out.append(text.data(), text.size());
}

std::optional<Rfc3339Time> parse_rfc3339(std::string_view text, EmptyFraction empty) {
  const std::optional<int> year = take_field(text, 4, "-");
  const std::optional<int> month = take_field(text, 2, "-");
  const std::optional<int> day = take_field(text, 2, "Tt");
  const std::optional<int> hour = take_field(text, 2, ":");
  const std::optional<int> minute = take_field(text, 2, ":");
  const std::optional<int> second = take_field(text, 2, "");
  if (!year || !month || !day || !hour || !minute || !second) return std::nullopt;
  const std::chrono::year_month_day date = std::chrono::year(*year) / *month / *day;
  if (!date.ok() || *hour > 23 || *minute > 59 || *second > 59) return std::nullopt;
  std::chrono::nanoseconds fraction{0};
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    const std::size_t before = text.size();
    for (int weight = 100'000'000; const std::optional<int> digit = take_field(text, 1, ""); weight /= 10) {
      fraction += std::chrono::nanoseconds(*digit * weight);
    }
    if (text.size() == before && empty == EmptyFraction::kRefuse) return std::nullopt;
  }
  const std::optional<std::chrono::minutes> zone = parse_zone(text);
  if (!zone) return std::nullopt;
  const std::chrono::seconds clock(*hour * 3600 + *minute * 60 + *second);
  return Rfc3339Time{.whole = std::chrono::sys_days(date) + clock - *zone, .fraction = fraction, .year = *year};
}

}  // namespace skerry
