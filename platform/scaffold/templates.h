// SPDX-License-Identifier: Apache-2.0
//
// The files in templates/, which are compiled into the program.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/scaffold/file_changes.h"

namespace skerry::platform::scaffold {

using Placeholders = std::map<std::string, std::string, std::less<>>;

/// Replaces each @KEY@. Values are not searched for further placeholders.
std::string fill_in(std::string_view text, const Placeholders& values);

/// Appends the files of templates/`folder` to `files`, with their paths and texts filled in.
void add_templates(std::vector<FileChange>& files, std::string_view folder, const Placeholders& values);

}  // namespace skerry::platform::scaffold
