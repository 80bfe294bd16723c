// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_time.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <utility>

#include "skerry/base/internal/rfc3339.h"

namespace skerry::platform::collector {
namespace {

// In the year 2255, shortly before 64 bits of nanoseconds run out.
constexpr std::int64_t kLatestLogSecond = 9'000'000'000;
constexpr double kMaxLogDuration = 100 * 365 * 86'400e9;
constexpr std::array<std::pair<std::string_view, double>, 9> kLogDurationUnits{{{"ns", 1},
                                                                                {"us", 1e3},
                                                                                {"µs", 1e3},
                                                                                {"ms", 1e6},
                                                                                {"s", 1e9},
                                                                                {"m", 60e9},
                                                                                {"h", 3600e9},
                                                                                {"d", 86'400e9},
                                                                                {"w", 604'800e9}}};

}  // namespace

std::string format_log_time(std::int64_t time) { return format_rfc3339<std::chrono::nanoseconds>(time); }

std::optional<double> parse_log_number(std::string_view text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || !std::isfinite(number)) return std::nullopt;
  return number;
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
  double total = 0;
  if (const std::optional<double> seconds = parse_log_number(text)) {
    total = *seconds * 1e9;
  } else {
    do {
      const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789."));
      text.remove_prefix(digits.size());
      const std::string_view name = text.substr(0, text.find_first_of("0123456789."));
      text.remove_prefix(name.size());
      const std::optional<double> count = parse_log_number(digits);
      const auto* unit = std::ranges::find(kLogDurationUnits, name, [](const auto& entry) { return entry.first; });
      if (!count || unit == kLogDurationUnits.end()) return std::nullopt;
      total += *count * unit->second;
    } while (!text.empty());
  }
  if (total < 0 || total > kMaxLogDuration) return std::nullopt;
  return std::llround(total);
}

}  // namespace skerry::platform::collector
