// SPDX-License-Identifier: Apache-2.0
//
// Works on a data directory that no broker is using, such as a backup.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "skerry/disk/disk.h"

namespace skerry::platform::kafka {

/// Recovers the log as a starting broker does, which also writes to `disk`. A segment without its index is read in
/// full. Blocks. Fails with DATA_LOSS if the log is damaged or a partition lacks records.
Result<> check_stored_data(disk::Disk& disk, const std::string& directory);

/// Makes retention begin anew when a broker next opens the directory. Blocks.
Result<> mark_restored(const std::string& directory);
/// The value for LogOptions::restored_at. The first call after mark_restored() stores the present time. Blocks.
Result<std::optional<std::chrono::sys_seconds>> time_of_restore(const std::string& directory);

}  // namespace skerry::platform::kafka
