// SPDX-License-Identifier: Apache-2.0
//
// Decides which files belong into a backup, and which of them are SQLite databases. The files of the two logs are left
// to log_snapshot.h.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "platform/backup/manifest.h"

namespace skerry::platform::backup {

struct Sources {
  /// All resolved.
  Path data;
  std::set<Path> elsewhere = {};
  /// Where the backups go.
  Path destination = {};
};

struct Item {
  Path source;
  /// Without a checksum.
  Entry entry;
  /// A database that a service is known to use. Any other may be a file that somebody has uploaded.
  bool is_essential = false;
};

/// Device and inode.
using FileId = std::pair<std::uint64_t, std::uint64_t>;
/// The path of each database's entry.
using Databases = std::map<FileId, std::string>;

struct Inventory {
  std::vector<Item> items;
  Databases databases;
  std::vector<std::string> warnings;
};

Result<bool> has_sqlite_header(const Path& file);

/// Does not open the databases that are `in_use`: closing any descriptor of a file ends the process's locks on it.
Result<Inventory> take_inventory(const Sources& sources, const Databases& in_use = {});

}  // namespace skerry::platform::backup
