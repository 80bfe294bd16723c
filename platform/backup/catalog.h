// SPDX-License-Identifier: Apache-2.0
//
// A directory of backups: their names, which is the newest, and which have expired.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "platform/backup/manifest.h"
#include "platform/backup/shrunk_data.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::backup {

/// A backup has this name until it is complete and verified, and again while it is deleted.
inline constexpr const char* kUnfinishedFolder = ".unfinished";
/// In Listed::flawed, in place of too many paths.
inline constexpr const char* kEveryFile = "";

struct Listed {
  std::string name;
  std::string taken_at = {};
  std::string source = {};
  std::uint64_t bytes = 0;
  /// Why its manifest cannot be read. Only the name is set then.
  std::string problem = {};
  std::string data_id = {};
  Lineage lineage = {};
  DataSizes sizes = {};
  /// The percent-encoded paths of the files that may be unusable.
  std::set<std::string> flawed = {};
  /// In a restic repository: who has sent it, and the id of its snapshot.
  std::string host = {};
  std::string snapshot = {};

  /// A restored copy has the id of its original, and may run beside it, so the place counts too.
  bool is_of(const Manifest& other) const {
    return (source == other.source && data_id == other.data_id.value_or("")) ||
           (other.lineage && other.lineage->origins.contains(data_id + source));
  }
};
BOOST_DESCRIBE_STRUCT(Listed, (), (name, taken_at, source, bytes, problem, data_id, host, snapshot))

Listed listed(std::string name, const Manifest& manifest);

/// With two zeros, nothing expires.
struct Retention {
  std::uint16_t keep = 0;
  /// The last backup of each of the latest days, in UTC, that have one.
  std::uint16_t keep_daily = 0;
};

/// "20260301T030000.000Z", which every file system accepts.
std::string backup_name(std::string taken_at);

/// The folders that have such a name, oldest first.
Result<std::vector<Listed>> list_backups(const Path& directory);

/// The last of `backups`, which must not be empty, unless they are of different data. `place` is for the error.
Result<Listed> choose_newest(const std::vector<Listed>& backups, const std::string& place);
/// Fails if the newest backup, which nobody has named, is from after an unconfirmed loss.
Result<> check_no_loss(const std::string& name, const Lineage& lineage);
Error damaged_backup(const std::string& name, const Error& cause);

/// `path` if it is a backup, or else the newest backup in it.
Result<Path> choose_backup(const Path& path);

/// Pure. Only readable backups of the same data expire, and only those from before `latest`. Of those with a store
/// that `latest` lacks, all stay while a loss is unconfirmed, and the newest stays for good.
std::vector<std::string> expired_backups(const std::vector<Listed>& backups, const Manifest& latest,
                                         Retention retention);

/// For whoever adds, sends or removes a backup.
Result<disk::DirectoryLock> lock_backups(const Path& directory);
/// The caller holds the lock of the directory.
Result<> remove_backup(const Path& directory, const std::string& name);

}  // namespace skerry::platform::backup
