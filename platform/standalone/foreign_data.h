// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "skerry/async/task.h"

namespace skerry::platform {

/// FAILED_PRECONDITION if `directory` holds files, but none whose name has one of `own_endings`. The server would start
/// empty there, although its operator expects data.
Task<> refuse_foreign_data(std::filesystem::path directory, std::vector<std::string> own_endings);

}  // namespace skerry::platform
