// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "skerry/async/task.h"

namespace skerry::platform {

/// Warns if `directory` holds files, but none whose name has one of `own_endings`. The server then starts empty, which
/// is seldom what its operator meant.
Task<> warn_of_foreign_data(std::filesystem::path directory, std::vector<std::string> own_endings);

}  // namespace skerry::platform
