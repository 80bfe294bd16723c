// SPDX-License-Identifier: Apache-2.0
//
// Guesses which key the author of an unknown one meant.
#pragma once

#include <span>
#include <string_view>

namespace skerry::platform {

/// Allows for typing errors, camelCase, hyphens, and a first or last word too many or too few. Returns an empty text if
/// no key is near.
std::string_view nearest_key(std::string_view written, std::span<const std::string_view> known);

}  // namespace skerry::platform
