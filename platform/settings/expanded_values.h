// SPDX-License-Identifier: Apache-2.0
//
// Any reference may stand for a secret, and the parsers of addresses, names and paths quote what they refuse.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "platform/settings/project_source.h"

namespace skerry::platform {

/// Puts ${NAME} and ${file:PATH} back where a message has their values. A value that may be a word of the message
/// itself counts only in quotes. Files are relative to `folder`. Blocks.
void hide_expanded_values(const ProjectSource& source, const std::filesystem::path& folder,
                          std::vector<std::string>& messages);

}  // namespace skerry::platform
