// SPDX-License-Identifier: Apache-2.0
//
// Release 0.3 had two behaviours, chosen by an edition. Its projects may still name 2027, which is the one that
// remains.
#pragma once

#include <string_view>

#include "skerry/base/result.h"

namespace skerry::edition {

/// Programs that were built with release 0.3 fall back to the unsafe behaviour unless this variable is 2027.
inline constexpr const char* kVariable = "SKERRY_EDITION";

/// Accepts "2027" and an empty text. Refuses any other value with a pointer to the changelog.
Result<void> check(std::string_view text);
/// The same for the variable SKERRY_EDITION.
Result<void> check_variable();

}  // namespace skerry::edition
