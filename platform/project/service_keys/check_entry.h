// SPDX-License-Identifier: Apache-2.0
//
// A service's `check` and `health_check`: a short form such as http:/ready, or a mapping.
#pragma once

#include <string>
#include <string_view>

#include "platform/settings/fields.h"

namespace skerry::platform {

/// Declares the key, and returns its value as discovery::TraitTexts takes it; empty if the key is missing.
std::string declare_check(Fields& fields, std::string_view key, std::string_view text);

}  // namespace skerry::platform
