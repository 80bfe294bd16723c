// SPDX-License-Identifier: Apache-2.0
//
// Listener receives PostgreSQL notifications (LISTEN and NOTIFY). Get one from Database::listen. The server does not
// store notifications, so treat them as a hint to read the tables.
#pragma once

#include <string>

#include "skerry/async/task.h"

namespace skerry::sql {

struct Notification {
  std::string channel;
  std::string payload;
  /// The connection was lost and has been restored, so notifications may be missing. The other members are empty.
  bool reconnected = false;
};

/// For one task at a time, on any worker. Destroying it closes its connection.
class Listener {
 public:
  virtual ~Listener() = default;

  /// Waits for the next notification; cancelling the wait loses none. Reconnects if necessary, and fails with
  /// UNAVAILABLE if that takes longer than PostgresOptions::acquire_timeout. The next call then tries again.
  virtual Task<Notification> next() = 0;
};

}  // namespace skerry::sql
