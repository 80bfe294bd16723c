// SPDX-License-Identifier: Apache-2.0
//
// Empties a development database, so that its service runs all migrations again. A copy goes into the data directory.
// The SQLite file and the server's database stay in place, so the data guard sees no loss.
#pragma once

#include <functional>
#include <string>

#include "platform/database/dev_database.h"
#include "skerry/async/task.h"

namespace skerry::platform::database {

struct ResetOptions {
  /// Also resets a database that other services or programs may use.
  bool may_be_shared = false;
  /// The user vouches that a server whose connections are forwarded is on this machine.
  bool is_local = false;
  bool keeps_copy = true;
  /// Calls the dashboard's API of the running system with a method and a path, and returns the body.
  std::function<Task<std::string>(std::string, std::string)> call_dashboard = {};
  /// Gets a line about each thing that has been done.
  std::function<void(const std::string&)> say = {};
};

/// If `skerry dev` is running, stops the services of the database, and starts them again even after a failure. Blocks
/// its worker. libpq reads this process's variables, so they must include the service's.
Task<> reset(DevDatabase database, ResetOptions options);

}  // namespace skerry::platform::database
