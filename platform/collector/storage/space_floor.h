// SPDX-License-Identifier: Apache-2.0
//
// SpaceFloor keeps a store from filling a disk that it shares with others, such as the registry and the broker. While
// the disk has less free space than the floor, the store's total quota is the size that it had at that moment.
#pragma once

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <utility>

namespace skerry::platform::collector {

/// Returns the largest number if the file system does not tell. Blocks.
std::uint64_t free_bytes_in(const std::filesystem::path& directory);

/// Not thread-safe.
class SpaceFloor {
 public:
  /// A floor of 0 is never reached. A store that starts on a nearly full disk may still grow to one service's quota,
  /// within 128 KiB and 32 MiB, so that it keeps the latest data.
  SpaceFloor(std::filesystem::path directory, std::uint64_t min_free_bytes, std::uint64_t service_quota_bytes)
      : directory_(std::move(directory)),
        min_free_bytes_(min_free_bytes),
        min_quota_(std::clamp<std::uint64_t>(service_quota_bytes, 128 * 1024, 32 * 1024 * 1024)) {}

  /// Looks at the disk, and returns its free space. Blocks.
  std::uint64_t check(std::uint64_t stored_bytes);
  bool is_reached() const { return low_quota_.has_value(); }
  /// The total quota that applies at present.
  std::uint64_t limit(std::uint64_t total_quota) const {
    return std::min(total_quota, low_quota_.value_or(total_quota));
  }

 private:
  const std::filesystem::path directory_;
  const std::uint64_t min_free_bytes_;
  const std::uint64_t min_quota_;
  std::optional<std::uint64_t> low_quota_;
};

}  // namespace skerry::platform::collector
