// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_time.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>

#include "skerry/base/internal/quantity.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

// In the year 2255, shortly before 64 bits of nanoseconds run out.
constexpr std::int64_t kLatestLogSecond = 9'000'000'000;
constexpr double kMaxLogDuration = 100 * 365 * 86'400e9;

}  // namespace

std::string format_log_time(std::int64_t time) { return format_rfc3339<std::chrono::nanoseconds>(time); }

std::optional<double> parse_log_number(std::string_view text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || !std::isfinite(number)) return std::nullopt;
  return number;
}

std::optional<double> parse_log_bytes(std::string_view text) {
  constexpr QuantityUnit kUnits[] = {{"", 1},        {"k", 1e3},     {"m", 1e6},     {"g", 1e9},
                                     {"t", 1e12},    {"p", 1e15},    {"ki", 0x1p10}, {"mi", 0x1p20},
                                     {"gi", 0x1p30}, {"ti", 0x1p40}, {"pi", 0x1p50}};
  std::string lower = lower_case(text);
  if (lower.ends_with('b')) lower.pop_back();
  const std::optional<double> bytes = parse_quantity(trim(lower), {.units = kUnits, .allows_space = true});
  if (!bytes || !std::isfinite(*bytes)) return std::nullopt;
  return std::floor(*bytes);
}

std::optional<std::int64_t> parse_log_time(std::string_view text) {
  std::int64_t whole = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), whole);
  if (error == std::errc() && end == text.data() + text.size() && text.size() > 10) {
    return std::clamp<std::int64_t>(whole, 0, kLatestLogSecond * kLogTicksPerSecond);
  }
  if (const std::optional<double> number = parse_log_number(text)) {
    const double seconds = std::clamp<double>(*number, 0, kLatestLogSecond);
    // A double holds the current time to about a microsecond.
    return std::llround(seconds * 1e6) * 1000;
  }
  // Protobuf's reader also accepts fields without a leading zero, which parse_rfc3339 refuses.
  google::protobuf::Timestamp stamp;
  if (!google::protobuf::util::TimeUtil::FromString(std::string(text), &stamp)) return std::nullopt;
  if (stamp.seconds() < 0) return 0;
  return std::min<std::int64_t>(stamp.seconds(), kLatestLogSecond) * kLogTicksPerSecond + stamp.nanos();
}

std::optional<std::int64_t> parse_log_duration(std::string_view text) {
  std::optional<double> total;
  if (const std::optional<double> seconds = parse_log_number(text)) {
    total = *seconds * 1e9;
  } else if (!text.contains('-')) {
    total = parse_go_nanoseconds(text);
  }
  if (!total || *total < 0 || *total > kMaxLogDuration) return std::nullopt;
  return std::llround(*total);
}

}  // namespace skerry::platform::collector
