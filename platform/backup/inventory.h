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
#include "platform/backup/stores_file.h"

namespace skerry::platform::backup {

struct Sources {
  /// All resolved.
  Path data;
  std::set<Path> elsewhere = {};
  /// Where the backups go.
  Path destination = {};
  /// Shell patterns for what is left out: paths from the data directory that begin with services/, or absolute ones.
  std::set<std::string> excluded = {};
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

/// What looks like data, but is neither saved nor excluded: Stores::unsaved, and databases near the services' code.
/// Call it before any database is opened.
std::set<Path> find_forgotten(const Sources& sources, const Stores& stores);

/// Does not open the databases that are `in_use`: closing any descriptor of a file ends the process's locks on it.
Result<Inventory> take_inventory(const Sources& sources, const Databases& in_use = {});

}  // namespace skerry::platform::backup
