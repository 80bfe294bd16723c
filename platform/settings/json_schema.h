// SPDX-License-Identifier: Apache-2.0
//
// Writes a JSON Schema (draft 7, which editors know best). It covers keys, types and units, but neither ranges nor
// rules that span several keys.
#pragma once

#include <string>
#include <string_view>

#include "platform/settings/setting_shape.h"

namespace skerry::platform {

/// `root` is a mapping. The `title` of each key is its type in words.
std::string json_schema(const SettingShape& root, std::string_view title);

}  // namespace skerry::platform
