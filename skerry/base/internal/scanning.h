// SPDX-License-Identifier: Apache-2.0
//
// What the readers of cron expressions and of time zone rules share.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace skerry::internal {

inline constexpr std::int64_t kHourSeconds = 3600;
inline constexpr std::int64_t kDaySeconds = 24 * kHourSeconds;

/// Removes `wanted` if `text` starts with it.
inline bool take_character(std::string_view& text, char wanted) {
  if (!text.starts_with(wanted)) return false;
  text.remove_prefix(1);
  return true;
}

/// Removes the digits that `text` starts with, if their value is in the range.
inline std::optional<unsigned> take_number(std::string_view& text, unsigned min, unsigned max) {
  unsigned value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || value < min || value > max) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return value;
}

}  // namespace skerry::internal
