// SPDX-License-Identifier: Apache-2.0
//
// Backs up a data directory, whether or not its system is running. This needs a process of its own: see kMaxPause.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "platform/backup/catalog.h"
#include "platform/backup/manifest.h"

namespace skerry::platform::backup {

struct BackupOptions {
  Path data;
  Path directory;
  Retention retention = {};
  /// Further files and folders.
  std::vector<std::string> include = {};
  /// Further patterns for Sources::excluded.
  std::vector<std::string> exclude = {};
  /// Accepts that a database or the broker is external.
  bool partial = false;
  std::chrono::milliseconds lock_timeout = std::chrono::seconds(30);
};

struct TakenBackup {
  Path path;
  Manifest manifest;
  /// The names of the backups that expired.
  std::vector<std::string> removed = {};
};

/// Blocks. Earlier backups expire only once this one is verified and durable.
Result<TakenBackup> take_backup(const BackupOptions& options);

}  // namespace skerry::platform::backup
