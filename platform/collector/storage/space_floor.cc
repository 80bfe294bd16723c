// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/storage/space_floor.h"

#include <system_error>

namespace skerry::platform::collector {

std::uint64_t free_bytes_in(const std::filesystem::path& directory) {
  std::error_code ignored;
  return std::filesystem::space(directory, ignored).available;
}

std::uint64_t SpaceFloor::check(std::uint64_t stored_bytes) {
  const std::uint64_t free_bytes = free_bytes_in(directory_);
  if (free_bytes >= min_free_bytes_) {
    low_quota_.reset();
  } else if (!low_quota_) {
    low_quota_ = std::max(stored_bytes, min_quota_);
  }
  return free_bytes;
}

}  // namespace skerry::platform::collector
