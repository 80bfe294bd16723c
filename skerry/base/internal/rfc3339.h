// SPDX-License-Identifier: Apache-2.0
//
// Timestamps as in RFC 3339 section 5.6: "2026-01-02T03:04:05.678Z".
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skerry {

/// Appends the time in UTC, with `fraction` padded to `digits` decimal places. A year after 9999 is written in full.
void append_rfc3339(std::string& out, std::chrono::sys_seconds time, std::int64_t fraction, unsigned digits);

/// Rounds down to `Precision`, which is seconds or finer, and writes all its decimal places.
template <class Precision, class Duration>
void append_rfc3339(std::string& out, std::chrono::sys_time<Duration> time) {
  const auto whole = std::chrono::floor<std::chrono::seconds>(time);
  append_rfc3339(out, whole, std::chrono::duration_cast<Precision>(time - whole).count(),
                 std::chrono::hh_mm_ss<Precision>::fractional_width);
}

template <class Precision, class Duration>
std::string format_rfc3339(std::chrono::sys_time<Duration> time) {
  std::string text;
  append_rfc3339<Precision>(text, time);
  return text;
}

/// For a count of `Precision` since 1970.
template <class Precision>
std::string format_rfc3339(std::int64_t count) {
  return format_rfc3339<Precision>(std::chrono::sys_time<Precision>(Precision(count)));
}

/// In two parts, because 64 bits of nanoseconds do not span the years 0 to 9999.
struct Rfc3339Time {
  std::chrono::sys_seconds whole;
  std::chrono::nanoseconds fraction;
  /// As written, before the conversion to UTC.
  int year;
};

/// Whether a decimal point without digits is accepted, which the RFC does not allow.
enum class EmptyFraction : std::uint8_t { kRefuse, kAccept };

/// Refuses leap seconds, and ignores digits beyond nanoseconds.
std::optional<Rfc3339Time> parse_rfc3339(std::string_view text, EmptyFraction empty = EmptyFraction::kRefuse);

}  // namespace skerry
