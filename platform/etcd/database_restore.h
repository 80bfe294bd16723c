// SPDX-License-Identifier: Apache-2.0
//
// Creates a data directory from a snapshot that `etcdctl snapshot save` took of this server or of a real etcd. Keys
// with their revisions and history, leases and alarms are restored. A server started on the directory is a new member.
//
//   Result<etcd::RestoredDatabase> restored = etcd::restore_database(disk, "data", snapshot_bytes);
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::etcd {

/// The revision of the restored store, and its numbers of live keys and leases.
struct RestoredDatabase {
  std::int64_t revision = 0;
  std::size_t keys = 0;
  std::size_t leases = 0;
};

/// Restores `file`, the contents of a snapshot, into `directory`, which is created if necessary. Blocks the calling
/// thread. Fails with FAILED_PRECONDITION if the directory is not empty, with DATA_LOSS if the snapshot is damaged, or
/// with a disk error.
Result<RestoredDatabase> restore_database(disk::Disk& disk, const std::string& directory, std::string_view file);

}  // namespace skerry::platform::etcd
