// SPDX-License-Identifier: Apache-2.0
//
// `skerry check --programs`: compares what each program says of itself with the project file.
#pragma once

#include <string>
#include <vector>

#include "platform/project/project_file.h"

namespace skerry::platform {

struct ProgramFindings {
  std::vector<std::string> mistakes;
  std::vector<std::string> warnings;
};

/// Runs each program up to Service::run(), with an empty data directory. Call it outside a task.
ProgramFindings check_programs(const ProjectFile& project, const std::string& project_file);

}  // namespace skerry::platform
