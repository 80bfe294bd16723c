// SPDX-License-Identifier: Apache-2.0
//
// Checks a data directory that no broker is using, such as a backup.
#pragma once

#include <string>

#include "skerry/disk/disk.h"

namespace skerry::platform::kafka {

/// Recovers the log as a starting broker does, which also writes to `disk`. A segment without its index is read in
/// full. Blocks. Fails with DATA_LOSS if the log is damaged or a partition lacks records.
Result<> check_stored_data(disk::Disk& disk, const std::string& directory);

}  // namespace skerry::platform::kafka
