// SPDX-License-Identifier: Apache-2.0
//
// What `skerry check` tells a project that does not use the latest edition.
#pragma once

#include <string>

#include "platform/project/project_file.h"

namespace skerry::platform {

/// Lists what the latest edition would change, without the parts that the project lacks and the settings that it makes
/// itself. Empty if there is nothing, or if the project says `edition: none`. The project must be valid.
std::string edition_advice(const ProjectFile& project);

}  // namespace skerry::platform
