// SPDX-License-Identifier: Apache-2.0
//
// DATA/identity.json says which data this is, and which stores the system has last run on. Notes beside it carry a
// refused change to `skerry confirm`, and its answer or that of `skerry migrate` back. All calls block.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "platform/backup/store.h"

namespace skerry::platform::backup {

inline constexpr const char* kIdentityFile = "identity.json";
/// The project that `skerry run` falls back on. It belongs to the files of this machine, so no backup has it.
inline constexpr const char* kLastGoodFile = "last-good.json";
/// The copies that `skerry db reset` keeps, which no backup has either.
inline constexpr const char* kResetsFolder = "resets";

struct DataIdentity {
  /// Random. Data of release 0.2 and earlier has none until its next start.
  std::string id = {};
  StoreMap stores = {};
  /// The accepted sentences of ProgramChanges::dropped.
  std::vector<std::string> dropped_releases = {};
  /// Each id and path, joined, under which this directory has run. Backups from these are its own.
  std::set<std::string> origins = {};
  /// "dev" and "run", if they have used the directory. Earlier releases record neither.
  std::set<std::string> commands = {};

  bool operator==(const DataIdentity&) const = default;
};
BOOST_DESCRIBE_STRUCT(DataIdentity, (), (id, stores, dropped_releases, origins, commands))

/// NOT_FOUND if no system has run in the directory.
Result<DataIdentity> read_identity(const Path& data);
Result<> write_identity(const Path& data, const DataIdentity& identity);
/// With the present one. A copy whose original is still in its place has no others.
std::set<std::string> origins_of(const Path& data, const DataIdentity& identity);

/// Each change as a sentence.
using Changes = std::set<std::string>;

Result<> ask_to_confirm(const Path& data, const Changes& changes);
/// Confirms what was last asked, and returns it.
Result<Changes> confirm_changes(const Path& data);
Changes confirmed_changes(const Path& data);

/// Notes that these servers have got the data of the local stores.
Result<> add_move_targets(const Path& data, std::vector<Store> targets);
std::vector<Store> move_targets(const Path& data);

/// Whether this is the name of a note. Notes are no data: backups and restores ignore them.
bool is_note(std::string_view name);
Result<> remove_notes(const Path& data);

}  // namespace skerry::platform::backup
