// SPDX-License-Identifier: Apache-2.0
//
// Compares two texts line by line. Pure.
#pragma once

#include <string>
#include <string_view>

namespace skerry::platform {

/// Returns the hunks of a unified diff, without the file headers; empty if the texts are equal.
std::string unified_diff(std::string_view before, std::string_view after);

}  // namespace skerry::platform
