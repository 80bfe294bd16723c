// SPDX-License-Identifier: Apache-2.0
//
// FileRemover deletes a store's files. A few that cannot be deleted are left for later, so that they do not hold up the
// quotas. Thread-safe; remove() and retry() block.
#pragma once

#include <cstddef>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "platform/collector/storage/stored_service.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector {

/// With more, the whole disk is probably in trouble, and a store does better to keep its data.
inline constexpr std::size_t kMaxStuckFiles = 16;

/// Blocks.
bool is_missing(disk::Disk& disk, const std::string& path);

class FileRemover {
 public:
  explicit FileRemover(disk::Disk& disk) : disk_(disk) {}

  /// Succeeds if the store may forget the file: it is gone, or retry() will see to it.
  Result<> remove(const std::string& path, IfStuck if_stuck = IfStuck::kForget);
  void retry();
  /// The latest failure since the previous call.
  std::optional<Error> take_failure();

 private:
  disk::Disk& disk_;
  /// Never held during I/O.
  std::mutex mutex_;
  std::set<std::string> stuck_;
  std::optional<Error> failure_;
};

}  // namespace skerry::platform::collector
