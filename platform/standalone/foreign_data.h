// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string_view>

#include "skerry/async/task.h"

namespace skerry::platform {

/// Warns if `directory` holds files, but none whose name ends in `own_ending`. The server then starts empty, which is
/// seldom what its operator meant.
Task<> warn_of_foreign_data(std::filesystem::path directory, std::string_view own_ending);

}  // namespace skerry::platform
