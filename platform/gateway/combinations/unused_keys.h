// SPDX-License-Identifier: Apache-2.0
//
// Finds the keys that are valid by themselves, but have no effect beside the others.
#pragma once

#include <span>

#include "platform/settings/setting_value.h"

namespace skerry::platform::gateway {

/// Call it once the section has been read.
void object_to_unused_keys(const SettingValue& section, std::span<const SettingValue> routes);

}  // namespace skerry::platform::gateway
