// SPDX-License-Identifier: Apache-2.0
//
// Finds what `skerry dev` would refuse in a project file, without starting anything and without using the network.
#pragma once

#include <string>

#include "platform/project/project_file.h"

namespace skerry::platform {

/// Like examine_project_file(), but also builds the gateway's stages, which loads its keys and certificates, and reads
/// the rule files. Call it inside a task with Telemetry. Blocks.
Result<ExaminedProject> check_project(const std::string& path);

}  // namespace skerry::platform
