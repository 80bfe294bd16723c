// SPDX-License-Identifier: Apache-2.0
//
// SQLite 3.7.0 to 3.51.2, except for patch releases, can corrupt a database if one connection commits while another
// starts a checkpoint (https://sqlite.org/wal.html, "The WAL-Reset Bug"). A Database has one write connection, so it
// takes a second process. WalResetWatch notices one and warns once. Used by whoever holds the write connection.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "skerry/sql/sqlite/connection.h"

namespace skerry::sql::internal {

/// `version` as in SQLITE_VERSION_NUMBER.
bool has_wal_reset_bug(int version);

class WalResetWatch {
 public:
  WalResetWatch();

  /// Checks, at most once a second, whether another connection has committed. Blocks; call it after a commit.
  void look(Connection& connection);
  /// Logs what look() has found. Call it from a task, which has a logger.
  void report();

 private:
  enum class State : std::uint8_t { kWatching, kFound, kDone };

  State state_;
  std::optional<std::int64_t> data_version_;
  std::chrono::steady_clock::time_point next_look_ = {};
};

}  // namespace skerry::sql::internal
