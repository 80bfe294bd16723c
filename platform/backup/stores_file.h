// SPDX-License-Identifier: Apache-2.0
//
// DATA/stores.json says where the system keeps data besides its data directory. Each start writes it, so that a backup
// needs neither the project file nor its secrets. It holds no URLs, which may have passwords.
#pragma once

#include <map>
#include <set>
#include <string>

#include "platform/backup/files.h"
#include "skerry/base/json.h"

namespace skerry::platform {
struct DevSettings;
struct ServiceEntry;
}  // namespace skerry::platform

namespace skerry::platform::backup {

inline constexpr const char* kStoresFile = "stores.json";

struct Stores {
  /// Absolute paths of files and folders.
  std::set<std::string> paths = {};
  /// External databases and brokers: without them from the same moment, a restore loses or repeats events.
  std::set<std::string> coupled = {};
  /// The other external engines.
  std::set<std::string> independent = {};
  /// The services whose database is on a server. An SQLite file that they have is left over.
  std::set<std::string> on_servers = {};
  /// `backup.exclude`
  std::set<std::string> excluded = {};
  /// Absolute paths of data that only `backup.include` would save. Only files of release 0.3 and earlier list any.
  std::set<std::string> unsaved = {};
  /// Absolute paths of the folders in which commands may keep data.
  std::set<std::string> working_directories = {};
};
BOOST_DESCRIBE_STRUCT(Stores, (), (paths, coupled, independent, on_servers, excluded, unsaved, working_directories))

/// Where a service is told to keep its data.
struct ServiceStorage {
  /// What the two others are relative to; empty for this process's own.
  Path working_directory;
  Path data;
  /// A URL or a path without a scheme. Empty: a file in `data`.
  std::string database;
  /// The service's environment.
  std::map<std::string, std::string> variables;
};
ServiceStorage storage_of(const DevSettings& settings, const ServiceEntry& service);

Stores stores_of(const DevSettings& settings);
Result<> write_stores(const DevSettings& settings);
/// NOT_FOUND if no system has written the file.
Result<Stores> read_stores(const Path& data);

}  // namespace skerry::platform::backup
