// SPDX-License-Identifier: Apache-2.0
//
// Finds the keys outside the `gateway` section that have no effect beside the others.
#pragma once

#include "platform/settings/setting_value.h"

namespace skerry::platform {

/// Call it after the sections of `root` have been read.
void object_to_unused_project_keys(const SettingValue& root, bool has_other_collector);

}  // namespace skerry::platform
