// SPDX-License-Identifier: Apache-2.0
//
// The spelling of a service's name, for every section that has one.
#pragma once

#include <string_view>

namespace skerry::platform {

inline constexpr std::string_view kServiceNameCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-_";
inline constexpr std::string_view kExpectedServiceName = "expected 1 to 63 of the characters a-z, 0-9, - and _";

}  // namespace skerry::platform
