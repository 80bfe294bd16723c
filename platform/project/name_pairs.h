// SPDX-License-Identifier: Apache-2.0
//
// Reads settings such as `env`, which are a mapping of scalars or, as in Compose, a list of NAME=value.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "platform/settings/setting_value.h"

namespace skerry::platform {

/// The two forms, for Fields::custom().
using TextsByName = std::map<std::string, std::string>;
using TextList = std::vector<std::string>;

/// In the order of the file. A name without a value gets an unset one.
std::vector<std::pair<std::string, SettingValue>> read_name_pairs(const SettingValue& pairs);

/// A text, or a list of texts joined with commas.
std::string read_comma_list(const SettingValue& list);

}  // namespace skerry::platform
