// SPDX-License-Identifier: Apache-2.0
//
// Times and durations as the log APIs read and write them. All are in nanoseconds, and times count from the Unix epoch.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skerry::platform::collector {

inline constexpr std::int64_t kLogTicksPerSecond = 1'000'000'000;

/// RFC 3339 in UTC, with nine decimals.
std::string format_log_time(std::int64_t time);
/// Reads RFC 3339, or Unix time: seconds if it has a fraction or at most ten digits, and otherwise nanoseconds. Times
/// before 1970 become 0.
std::optional<std::int64_t> parse_log_time(std::string_view text);
/// Reads "250ms", "1h30m" or "7d", or a number of seconds. At most 100 years.
std::optional<std::int64_t> parse_log_duration(std::string_view text);
/// Reads a number of bytes, or a size such as "1.5KB" or "2 MiB", in any case.
std::optional<double> parse_log_bytes(std::string_view text);
/// Reads a finite decimal number that makes up the whole text.
std::optional<double> parse_log_number(std::string_view text);

}  // namespace skerry::platform::collector
