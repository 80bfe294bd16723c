// SPDX-License-Identifier: Apache-2.0
//
// Reads a number without regard to the locale. No public header includes this one, as programs may use the same name.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace skerry {

/// Returns nullopt unless the whole text is a number that fits T.
template <class T = std::int64_t>
std::optional<T> parse_number(std::string_view text) {
  T value{};
  const auto [stop, problem] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (problem != std::errc() || stop != text.data() + text.size()) return std::nullopt;
  return value;
}

}  // namespace skerry
