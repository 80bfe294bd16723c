// SPDX-License-Identifier: Apache-2.0
//
// Works on a data directory that no server is using, such as a backup. All functions block.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/disk/disk.h"

namespace skerry::platform::etcd {

/// Recovers the store as a starting server does, which also writes to `disk`. Fails with DATA_LOSS if it is damaged.
Result<> check_stored_data(disk::Disk& disk, const std::string& directory);

/// Revokes each lease that holds a key with this prefix.
Result<> revoke_stored_leases(disk::Disk& disk, const std::string& directory, std::string_view prefix);

struct StoredKeys {
  /// The keys without a lease and their values, in the order of their last changes.
  std::vector<std::pair<std::string, std::string>> lasting;
  std::size_t leased = 0;
  bool has_authentication = false;
};

/// Recovers the store like check_stored_data().
Result<StoredKeys> read_stored_keys(disk::Disk& disk, const std::string& directory);

}  // namespace skerry::platform::etcd
