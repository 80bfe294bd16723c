// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/storage/file_system.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

namespace skerry::platform::collector {

std::uint64_t free_bytes_in(const std::string& directory) {
  struct statvfs space{};
  if (::statvfs(directory.c_str(), &space) != 0) return UINT64_MAX;
  return space.f_files > 0 && space.f_favail == 0 ? 0 : std::uint64_t{space.f_bavail} * space.f_frsize;
}

std::optional<std::chrono::system_clock::time_point> modification_time_of(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return std::chrono::system_clock::from_time_t(status.st_mtime);
}

}  // namespace skerry::platform::collector
