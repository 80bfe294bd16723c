// SPDX-License-Identifier: Apache-2.0
//
// A cut is the state of all stores at one moment. It holds the write locks of all databases, pins them and the two
// logs, and releases the locks; the copying comes afterwards. docs/adr/0029-a-backup-is-a-cut.md has the reasons.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "platform/backup/inventory.h"
#include "platform/backup/log_snapshot.h"
#include "platform/backup/saved_releases.h"
#include "platform/backup/sqlite_snapshot.h"

namespace skerry::platform::backup {

/// An attempt that has not got all locks by then releases them, and the system runs for as long before the next one.
inline constexpr std::chrono::milliseconds kMaxLockWait{400};
/// The kernel kills this process if it holds the locks for this long, as it would while it is suspended. Services wait
/// five seconds for a lock by default.
inline constexpr std::chrono::seconds kMaxPause{4};

struct Cut {
  Inventory inventory;
  std::vector<SqliteSnapshot> databases;
  /// Why SQLite cannot read the inventory's other databases, by source.
  std::map<Path, std::string> unreadable;
  std::vector<PinnedFile> logs;
  std::vector<UniqueFd> releases;
  std::chrono::system_clock::time_point time;
  /// The longest of any attempt.
  std::chrono::steady_clock::duration pause{};
};

/// Blocks. Fails with ABORTED if no attempt that began within `timeout` succeeded.
Result<Cut> take_cut(const Sources& sources, std::chrono::milliseconds timeout);

}  // namespace skerry::platform::backup
