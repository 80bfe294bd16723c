// SPDX-License-Identifier: Apache-2.0
//
// Durations, numbers, times and names as Prometheus reads and writes them.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "platform/collector/metrics/series_storage.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector::promql {

/// About 292 years, the longest duration in Go.
inline constexpr std::chrono::milliseconds kMaxDuration{9'223'372'036'854};

/// Parses "0", or units in descending order such as "1h30m" (y, w, d, h, m, s, ms). Fails with INVALID_ARGUMENT.
Result<std::chrono::milliseconds> parse_duration(std::string_view text);
/// The inverse of parse_duration: "1h30m", or "0s".
std::string format_duration(std::chrono::milliseconds duration);

/// Parses a decimal number with an optional sign, "Inf" or "NaN".
std::optional<double> parse_float(std::string_view text);
/// Formats like Go's strconv.FormatFloat(value, 'f', -1, 64): "1500000", "0.00001", "+Inf", "NaN".
std::string format_float(double value);
/// Formats like Go's %v: "150000", "1.5e+06", "1e-05", "+Inf", "NaN".
std::string format_float_general(double value);

/// Parses Unix time in seconds, with an optional fraction, or an RFC 3339 time.
std::optional<Timestamp> parse_time(std::string_view text);
/// Converts seconds to milliseconds. Returns nullopt for NaN and for more than 30 million years.
std::optional<Timestamp> to_milliseconds(double seconds);

/// Whether the name can be written without quotes in PromQL.
bool is_plain_label_name(std::string_view name);
bool is_plain_metric_name(std::string_view name);

/// Appends a Unicode code point in UTF-8. Precondition: it is at most 0x10ffff.
void append_code_point(std::string& out, std::uint64_t code);

/// Returns `name{a="1", b="2"}`.
std::string series_text(const Labels& labels);

/// Which bounds of a bucket belong to it, numbered as in Prometheus's API.
enum class ClosedEnds : std::uint8_t { kUpper, kLower, kNeither, kBoth };
ClosedEnds closed_ends(const NativeHistogram& histogram, double lower, double upper);
/// Returns `{count:3, sum:4, (0.5,1]:1, (1,2]:2}`.
std::string histogram_text(const NativeHistogram& histogram);

}  // namespace skerry::platform::collector::promql
