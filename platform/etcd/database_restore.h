// SPDX-License-Identifier: Apache-2.0
//
// Makes a data directory from a snapshot that `etcdctl snapshot save` took, of this server or of a real etcd: the keys
// with their revisions and history, the leases and the alarms. The member that is started on it is a new one.
//
//   Result<RestoredDatabase> restored = restore_database(disk, "data", bytes_of("backup.db"));
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "platform/etcd/mvcc/key_value.h"
#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::etcd {

struct RestoredDatabase {
  Revision revision = 0;
  std::size_t keys = 0;
  std::size_t leases = 0;
};

/// Errors: FailedPrecondition when the directory holds a store already, DataLoss when the file is damaged, and those of
/// the disk. Blocks.
Result<RestoredDatabase> restore_database(disk::Disk& disk, const std::string& directory, std::string_view file);

}  // namespace skerry::platform::etcd
