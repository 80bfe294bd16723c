// SPDX-License-Identifier: Apache-2.0
//
// In a simulated system, PosixDisk passes the paths of the data directories on to the disk of the running host.
#pragma once

#include <string>

#include "skerry/disk/disk.h"

namespace skerry::disk::internal {

/// Defined only in programs that link skerry::simulator.
[[gnu::weak]] Disk* linked_simulated_disk(const std::string& path);

/// Null for a path of the real file system.
inline Disk* simulated_disk(const std::string& path) {
  return &linked_simulated_disk != nullptr ? linked_simulated_disk(path) : nullptr;
}

}  // namespace skerry::disk::internal
