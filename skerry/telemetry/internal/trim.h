// SPDX-License-Identifier: Apache-2.0
//
// Whitespace trimming for propagation headers and OTEL_* variables.
#pragma once

#include <string_view>

namespace skerry::telemetry::internal {

/// Removes `characters` from both ends of `text`. The default is the optional whitespace of HTTP.
constexpr std::string_view trim(std::string_view text, std::string_view characters = " \t") {
  while (!text.empty() && characters.contains(text.front())) text.remove_prefix(1);
  while (!text.empty() && characters.contains(text.back())) text.remove_suffix(1);
  return text;
}

}  // namespace skerry::telemetry::internal
