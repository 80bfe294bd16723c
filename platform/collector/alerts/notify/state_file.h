// SPDX-License-Identifier: Apache-2.0
//
// StateFile is a small file that is replaced as a whole, atomically and durably.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector::alerts {

inline constexpr std::size_t kMaxStateFileBytes = std::size_t{256} << 20;

/// Blocks. Only one thread at a time may write.
class StateFile {
 public:
  StateFile(std::shared_ptr<disk::Disk> disk, std::string directory, std::string_view name);

  /// Returns an empty string if the file does not exist.
  Result<std::string> read() const;
  /// After a failure or a crash, the file has its old content or the new one.
  Result<> write(std::string_view content) const;
  /// Renames the file, so that no write replaces it, and returns its new path.
  Result<std::string> set_aside() const;
  const std::string& path() const { return path_; }

 private:
  std::shared_ptr<disk::Disk> disk_;
  std::string directory_;
  std::string path_;
};

}  // namespace skerry::platform::collector::alerts
