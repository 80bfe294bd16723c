// SPDX-License-Identifier: Apache-2.0
//
// Backups in a restic repository. Each snapshot is the folder of one backup, so restic alone can fetch it. Its tags say
// which data it holds, so that one listing is enough to choose among them and to expire them by the rules of
// retention.h. Only list_sent_backups() may run in a server; the others block.
#pragma once

#include <string>
#include <vector>

#include "platform/backup/restic.h"
#include "platform/backup/retention.h"

namespace skerry::platform::backup {

/// As restic shows them.
inline constexpr std::size_t kShortSnapshotIdBytes = 8;

/// Oldest first. It takes no lock in the repository.
Task<std::vector<Listed>> list_sent_backups(Restic restic);

struct SentBackup {
  std::string name;
  Expiry expiry = {};
};

/// Sends the backup unless the repository has it, and checks that no file of the repository is missing. Only then does
/// it expire the backups that this host has sent of the same data.
Task<SentBackup> send_backup(Restic restic, Path backup, Retention retention);

/// As restore_backup(). `name` is that of a backup or a snapshot, or empty for the newest. It only reads the
/// repository.
Task<Manifest> restore_sent_backup(Restic restic, std::string name, Path data);

}  // namespace skerry::platform::backup
