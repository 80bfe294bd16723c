// SPDX-License-Identifier: Apache-2.0
//
// Turns a backup into a data directory. The directory may be a mount point, so it cannot be renamed into place. Instead
// it holds a marker until it is complete, with which no system starts.
#pragma once

#include "platform/backup/manifest.h"

namespace skerry::platform::backup {

/// Blocks. Verifies the backup first. `data` must be missing, empty, or left by an interrupted restore; a failure
/// removes what was written.
Result<Manifest> restore_backup(const Path& backup, const Path& data);

/// Fails with FAILED_PRECONDITION, and says what to do, if a restore was interrupted or has left files for the operator
/// to move.
Result<> check_restore_finished(const Path& data);

}  // namespace skerry::platform::backup
