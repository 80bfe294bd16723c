// SPDX-License-Identifier: Apache-2.0
//
// Which backups a newer one makes dispensable, in a directory or a repository. Beyond the rules of expired_backups(),
// those stay that have what the newer ones lack: a good copy of a flawed file, or data that has since shrunk.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "platform/backup/catalog.h"

namespace skerry::platform::backup {

struct Expiry {
  std::vector<std::string> removed = {};
  std::vector<std::string> warnings = {};
};

using HoldsFile = std::function<bool(const Listed& backup, const std::string& path)>;

/// Pure. `backups` are sorted by name.
Expiry choose_expired(const std::vector<Listed>& backups, const Manifest& latest, Retention retention,
                      const HoldsFile& holds);

/// Blocks. The caller holds the lock of the directory, and has verified `latest`.
Result<Expiry> remove_expired(const Path& directory, const Manifest& latest, Retention retention);

/// Blocks. Expires backups without taking one, and so needs no room. `path` is as for choose_backup().
Result<Expiry> prune_backups(const Path& path, Retention retention);

}  // namespace skerry::platform::backup
