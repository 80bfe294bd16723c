// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <charconv>
#include <optional>
#include <string_view>

namespace skerry::redis::internal {

/// Returns nullopt unless the whole text is a decimal number that fits into T.
template <class T>
std::optional<T> parse_number(std::string_view text) {
  T value{};
  const auto [stop, problem] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (problem != std::errc() || stop != text.data() + text.size()) return std::nullopt;
  return value;
}

}  // namespace skerry::redis::internal
