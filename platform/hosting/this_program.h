// SPDX-License-Identifier: Apache-2.0
//
// Locates the skerry binary, next to which service programs and the dashboard's files are looked up.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

namespace skerry::platform {

/// Linux appends this to /proc/PID/exe once the file has been replaced.
inline constexpr std::string_view kReplacedSuffix = " (deleted)";

/// Returns the path of the running executable, or an empty path if it cannot be determined.
inline std::filesystem::path this_program() {
  std::error_code ignored;
  std::string path = std::filesystem::read_symlink("/proc/self/exe", ignored).string();
  if (path.ends_with(kReplacedSuffix)) path.resize(path.size() - kReplacedSuffix.size());
  return path;
}

/// Returns `path`, unless that is this_program() and another file has taken its place, which may not even run. The
/// result is for a child to execute.
inline std::string as_running(const std::string& path) {
  std::error_code ignored;
  const bool is_replaced =
      std::filesystem::read_symlink("/proc/self/exe", ignored) == path + std::string(kReplacedSuffix);
  return is_replaced ? "/proc/self/exe" : path;
}

}  // namespace skerry::platform
