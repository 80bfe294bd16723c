// SPDX-License-Identifier: Apache-2.0
//
// Formats and parses the `grpc-timeout` header: at most eight digits and a unit (PROTOCOL-HTTP2, "Timeout").
//
//   std::string value = grpc::format_timeout(std::chrono::milliseconds(200));  // "200m"
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace skerry::grpc {

/// Returns the shortest exact representation. If eight digits are not enough, rounds up in the finest unit that fits.
/// Zero and negative durations become "0n", and very large durations saturate.
std::string format_timeout(std::chrono::nanoseconds timeout);

/// Returns nullopt unless the text is 1 to 8 digits followed by H, M, S, m, u or n. Values beyond the range of
/// nanoseconds (292 years) saturate.
std::optional<std::chrono::nanoseconds> parse_timeout(std::string_view text);

}  // namespace skerry::grpc
