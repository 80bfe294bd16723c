// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/storage/file_system.h"

#include <sys/stat.h>

#include <filesystem>
#include <system_error>

namespace skerry::platform::collector {

std::uint64_t free_bytes_in(const std::string& directory) {
  std::error_code ignored;
  return std::filesystem::space(directory, ignored).available;
}

std::optional<std::chrono::system_clock::time_point> modification_time_of(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return std::chrono::system_clock::from_time_t(status.st_mtime);
}

}  // namespace skerry::platform::collector
