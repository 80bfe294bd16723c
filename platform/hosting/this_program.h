// SPDX-License-Identifier: Apache-2.0
//
// Locates the skerry binary, next to which service programs and the dashboard's files are looked up.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

namespace skerry::platform {

/// Returns the path of the running executable, or an empty path if it cannot be determined.
inline std::filesystem::path this_program() {
  // Linux appends this once an upgrade has replaced the file.
  constexpr std::string_view kReplaced = " (deleted)";
  std::error_code ignored;
  std::string path = std::filesystem::read_symlink("/proc/self/exe", ignored).string();
  if (path.ends_with(kReplaced)) path.resize(path.size() - kReplaced.size());
  return path;
}

}  // namespace skerry::platform
