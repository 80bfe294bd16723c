// SPDX-License-Identifier: Apache-2.0
//
// Timestamps and arbitrary bytes as text that is safe to show. The functions are pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

namespace skerry::platform {

/// Maximum number of bytes that escaped_bytes shows.
inline constexpr std::size_t kMaxEscapedBytes = 4'096;

/// Sanitizes text into one terminal-safe line, like a table cell.
std::string one_line(std::string_view text);

/// "2026-01-02T03:04:05.678Z".
std::string time_text(std::chrono::sys_time<std::chrono::milliseconds> time);

/// Escapes as \n, \t, \\ or \xNN, keeping other printable ASCII. After kMaxEscapedBytes, shows the omitted count.
std::string escaped_bytes(std::string_view bytes);

/// True for UTF-8 with no control characters except tab and line breaks, which is safe to print or put in JSON.
bool is_plain_text(std::string_view bytes);

}  // namespace skerry::platform
