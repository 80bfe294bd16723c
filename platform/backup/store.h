// SPDX-License-Identifier: Apache-2.0
//
// A Store describes one place where a system keeps data, so that a later start can tell whether it is still the same.
// It holds no credentials.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "platform/backup/stores_file.h"

namespace skerry::platform::backup {

/// The engine of a database of which only this much is known.
inline constexpr const char* kSomeServer = "a server";

struct Store {
  /// Empty for a file or a folder.
  std::string engine = {};
  /// The name of a server's database, or a path. A path inside the data directory is relative to it.
  std::string name = {};
  std::set<std::string> hosts = {};
  /// That of store_id.h, or what a server calls the database. Without one, only its place tells a store from another.
  std::string id = {};
  /// Something has been written at the path, or the system has run on the server.
  bool holds_data = false;
  /// Its service has left the project, and may come back.
  bool is_unused = false;
  /// The previous path, if a copy stayed there. That has the same id, but is out of date.
  std::string stale_copy = {};
  /// For an unused database: no service has joined since, so the next one may be the same under another name.
  bool awaits_successor = false;

  bool is_local() const { return engine.empty(); }
  /// "services/todo/todo.db", "PostgreSQL at db-1/shop"
  std::string text() const;
  bool operator==(const Store&) const = default;
};
BOOST_DESCRIBE_STRUCT(Store, (), (engine, name, hosts, id, holds_data, is_unused, stale_copy, awaits_successor))

/// By role, such as "the broker" or "the database of todo".
using StoreMap = std::map<std::string, Store>;
inline constexpr const char* kDatabaseRole = "the database of ";
inline constexpr const char* kFolderRole = "the folder of ";
/// What follows these for a service: the name that a renaming does not change.
const std::string& name_in_roles(const ServiceEntry& service);
std::string slot_role(std::string_view service, std::uint32_t slot);

/// `address` is a URL, or a list of hosts or URLs. For PostgreSQL, the `variables` fill its gaps as they do in libpq.
Store server_store(std::string engine, std::string_view address, std::map<std::string, std::string> variables = {});
/// The same database, with a host or the id in common.
bool is_same_server(const Store& one, const Store& other);
/// What has happened to a local store, such as "is missing", or empty. Blocks.
std::string loss_of(const Path& data, const std::string& role, const Store& known);

/// The stores that these settings lead to. Asks no server. Blocks.
StoreMap observe_stores(const DevSettings& settings, const StoreMap& known);

struct StoreChange {
  std::string role;
  std::string text;
  /// The settings are as before, but the data was deleted or replaced.
  bool is_in_place = false;
};

/// The changes that leave data behind. Blocks.
std::vector<StoreChange> compare_stores(const Path& data, const StoreMap& known, const StoreMap& found);
/// A sentence for each service that leaves the project while or before the next one joins it, if the newcomer may be
/// the same service under a name that finds none of its data.
std::vector<std::string> find_renamings(const DevSettings& settings, const StoreMap& known);
/// Adds to `found` what must not be forgotten of `known`, once the changes are accepted. Blocks.
void carry_over(const Path& data, const StoreMap& known, StoreMap& found);

}  // namespace skerry::platform::backup
