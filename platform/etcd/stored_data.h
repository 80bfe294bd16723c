// SPDX-License-Identifier: Apache-2.0
//
// Works on a data directory that no server is using, such as a backup. Both functions block.
#pragma once

#include <string>
#include <string_view>

#include "skerry/disk/disk.h"

namespace skerry::platform::etcd {

/// Recovers the store as a starting server does, which also writes to `disk`. Fails with DATA_LOSS if it is damaged.
Result<> check_stored_data(disk::Disk& disk, const std::string& directory);

/// Revokes each lease that holds a key with this prefix.
Result<> revoke_stored_leases(disk::Disk& disk, const std::string& directory, std::string_view prefix);

}  // namespace skerry::platform::etcd
