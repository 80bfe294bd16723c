// SPDX-License-Identifier: Apache-2.0
//
// The version of the Skerry library and programs. The build reads it from this file.
#pragma once

#include <string_view>

namespace skerry {

inline constexpr std::string_view kVersion = "0.4.0";

}  // namespace skerry
