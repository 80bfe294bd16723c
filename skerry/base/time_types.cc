// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/time_types.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <limits>
#include <optional>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry {
namespace {

constexpr std::int64_t kSecondMicros = 1'000'000;
constexpr std::int64_t kMinuteMicros = 60 * kSecondMicros;
constexpr std::int64_t kHourMicros = 60 * kMinuteMicros;

/// An Interval that may be out of range.
struct WideInterval {
  __int128_t months = 0, days = 0, micros = 0;
};

int take_sign(std::string_view& text) {
  const int sign = text.starts_with('-') ? -1 : 1;
  if (sign < 0 || text.starts_with('+')) text.remove_prefix(1);
  return sign;
}

/// Reads "6" or "6.5" as millionths.
std::optional<__int128_t> millionths_of(std::string_view text) {
  if (text.ends_with('.')) return std::nullopt;
  const auto whole = parse_number<std::uint64_t>(take_until(text, '.'));
  const auto fraction = parse_number<std::uint32_t>(fmt::format("{:0<6}", text));
  if (!whole || !fraction || text.size() > 6) return std::nullopt;
  return (__int128_t{*whole} * kSecondMicros) + *fraction;
}

/// Reads "H:MM[:SS[.ffffff]]" with any number of hours.
std::optional<__int128_t> clock_micros(std::string_view text) {
  const auto hours = parse_number<std::uint64_t>(take_until(text, ':'));
  if (text.size() != 2 && (text.find(':') != 2 || std::min(text.find('.'), text.size()) != 5)) return std::nullopt;
  const auto minutes = parse_number<std::uint32_t>(take_until(text, ':'));
  const auto seconds = millionths_of(text.empty() ? "0" : text);
  if (!hours || !minutes || !seconds || *minutes > 59 || *seconds >= kMinuteMicros) return std::nullopt;
  return (__int128_t{*hours} * kHourMicros) + (*minutes * kMinuteMicros) + *seconds;
}

/// ".5" for 1,500,000, and nothing for whole seconds.
std::string fraction_text(std::int64_t micros) {
  return std::string(trim_end(fmt::format(".{:06}", std::abs(micros % kSecondMicros)), ".0"));
}

std::optional<WideInterval> postgres_interval(std::string_view text) {
  WideInterval total;
  do {
    if (!text.contains(' ')) {
      const int sign = take_sign(text);
      const auto micros = clock_micros(text);
      if (!micros) return std::nullopt;
      total.micros = sign * *micros;
      break;
    }
    const int sign = take_sign(text);
    const auto count = parse_number<std::uint32_t>(take_until(text, ' '));
    const std::string_view unit = trim(take_until(text, ' '), "s");
    if (!count || (unit != "year" && unit != "mon" && unit != "day")) return std::nullopt;
    (unit == "day" ? total.days : total.months) += __int128_t{*count} * sign * (unit == "year" ? 12 : 1);
  } while (!text.empty());
  return total;
}

/// Reads what follows the P.
std::optional<WideInterval> iso_interval(std::string_view text) {
  if (text.empty() || text.ends_with('T')) return std::nullopt;
  WideInterval total;
  const std::string_view date = take_until(text, 'T');
  const auto add = [](std::string_view& rest, char unit, __int128_t& sum, std::int64_t factor) {
    const std::size_t end = rest.find_first_not_of("+-.0123456789");
    if (end == std::string_view::npos || rest[end] != unit) return;
    std::string_view digits = rest.substr(0, end);
    const int sign = take_sign(digits);
    const auto count = millionths_of(digits);
    if (!count || *count * factor % kSecondMicros != 0) return;
    sum += sign * *count * factor / kSecondMicros;
    rest.remove_prefix(end + 1);
  };
  std::string_view rest = date;
  add(rest, 'Y', total.months, 12);
  add(rest, 'M', total.months, 1);
  add(rest, 'W', total.days, 7);
  add(rest, 'D', total.days, 1);
  add(text, 'H', total.micros, kHourMicros);
  add(text, 'M', total.micros, kMinuteMicros);
  add(text, 'S', total.micros, kSecondMicros);
  return rest.empty() && text.empty() ? std::optional(total) : std::nullopt;
}

template <class T>
bool fits_in(__int128_t number) {
  return number >= std::numeric_limits<T>::min() && number <= std::numeric_limits<T>::max();
}

}  // namespace

std::string Mapping<TimeOfDay>::encode(TimeOfDay time) {
  const std::int64_t micros = time.since_midnight.count();
  return fmt::format("{}{:02}:{:02}:{:02}{}", micros < 0 ? "-" : "", std::abs(micros / kHourMicros),
                     std::abs(micros / kMinuteMicros % 60), std::abs(micros / kSecondMicros % 60),
                     fraction_text(micros));
}

Result<TimeOfDay> Mapping<TimeOfDay>::decode(std::string_view text) {
  const auto micros = text.find(':') == 2 ? clock_micros(text) : std::nullopt;
  if (!micros || *micros > 24 * __int128_t{kHourMicros})
    return fail(Error::invalid_argument("expected a time of day without a zone, such as 09:30:00"));
  return TimeOfDay{std::chrono::microseconds(static_cast<std::int64_t>(*micros))};
}

std::string Mapping<Interval>::encode(const Interval& interval) {
  const auto part = [](std::int64_t count, char unit) { return count == 0 ? "" : fmt::format("{}{}", count, unit); };
  const std::int64_t micros = interval.time.count();
  const std::string date = part(interval.months / 12, 'Y') + part(interval.months % 12, 'M') + part(interval.days, 'D');
  std::string time = part(micros / kHourMicros, 'H') + part(micros / kMinuteMicros % 60, 'M');
  if (micros % kMinuteMicros != 0 || (date.empty() && time.empty()))
    time += fmt::format("{}{}{}S", micros < 0 ? "-" : "", std::abs(micros / kSecondMicros % 60), fraction_text(micros));
  return fmt::format("P{}{}{}", date, time.empty() ? "" : "T", time);
}

Result<Interval> Mapping<Interval>::decode(std::string_view text) {
  const int sign = text.starts_with("-P") ? -1 : 1;
  if (sign < 0) text.remove_prefix(1);
  const auto read = text.starts_with('P') ? iso_interval(text.substr(1)) : postgres_interval(text);
  if (!read) return fail(Error::invalid_argument("expected an interval of ISO 8601, such as P1Y2M3DT4H5M6S"));
  const WideInterval wide{sign * read->months, sign * read->days, sign * read->micros};
  if (!fits_in<std::int32_t>(wide.months) || !fits_in<std::int32_t>(wide.days) || !fits_in<std::int64_t>(wide.micros))
    return fail(Error::invalid_argument("the interval is too long"));
  return Interval{static_cast<std::int32_t>(wide.months), static_cast<std::int32_t>(wide.days),
                  std::chrono::microseconds(static_cast<std::int64_t>(wide.micros))};
}

}  // namespace skerry
