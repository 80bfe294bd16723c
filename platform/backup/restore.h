// SPDX-License-Identifier: Apache-2.0
//
// Turns a backup into a data directory. The directory may be a mount point, so it cannot be renamed into place. Instead
// it holds a marker until it is complete, with which no system starts.
#pragma once

#include "platform/backup/manifest.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::backup {

/// In the data directory: a backup that is being fetched. A restore moves its files, and so needs room for them once.
inline constexpr const char* kDownloadFolder = "restore.download";

/// Blocks. Makes an empty kDownloadFolder in a directory that restore_backup() would accept.
Result<disk::DirectoryLock> prepare_download(const Path& data, std::uint64_t bytes);

/// Blocks. Verifies the backup first. `data` must be missing, empty, or left by an interrupted restore; a failure
/// removes what was written.
Result<Manifest> restore_backup(const Path& backup, const Path& data);

/// Blocks. The same for a `path` as in choose_backup(). The newest backup is refused if it is from after a loss.
Result<Manifest> restore_from_folder(const Path& path, const Path& data);

/// Blocks. Fails unless the backup is intact, has the programs of its releases, and is from before any loss.
Result<Manifest> verify_for_restore(const Path& backup);

/// Fails with FAILED_PRECONDITION, and says what to do, if a restore was interrupted or has left files for the operator
/// to move.
Result<> check_restore_finished(const Path& data);

}  // namespace skerry::platform::backup
