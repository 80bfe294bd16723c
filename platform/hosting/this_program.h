// SPDX-License-Identifier: Apache-2.0
//
// Locates the skerry binary, next to which service programs and the dashboard's files are looked up.
#pragma once

#include <filesystem>
#include <system_error>

namespace skerry::platform {

/// Returns the path of the running executable, or an empty path if it cannot be determined.
inline std::filesystem::path this_program() {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/exe", ignored);
}

}  // namespace skerry::platform
