// SPDX-License-Identifier: Apache-2.0
//
// Finds the database of each service of a project.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "platform/supervisor/dev_settings.h"

namespace skerry::platform::data_move {

struct ServiceDatabase {
  std::string service;
  /// The service and its releases. They point into the settings.
  std::vector<const ServiceEntry*> entries = {};
  /// The SQLite file, resolved. Empty if there is none, or the service's own `env` names a server.
  std::filesystem::path file = {};
  /// The server that the project names. May be empty, and may hold a password.
  std::string url = {};
  std::string schema = {};
};

/// Leaves out the services that have neither a file nor a URL. `schemas` overrides a schema, by service. Blocks.
Result<std::vector<ServiceDatabase>> find_databases(const DevSettings& settings,
                                                    const std::map<std::string, std::string>& schemas);

}  // namespace skerry::platform::data_move
