// SPDX-License-Identifier: Apache-2.0
//
// DatabaseClock tells the time on which all users of a database agree, for leases and timers: that of the database
// server, or the local time for SQLite, whose users share a machine. Times are in milliseconds since 1970.
#pragma once

#include <atomic>
#include <cstdint>

#include "skerry/sql/executor.h"

namespace skerry::sql::internal {

/// Thread-safe.
class DatabaseClock {
 public:
  /// Asks the server.
  static Task<std::int64_t> read(Executor& executor);

  /// Asks the server unless it was asked in the last few seconds, and returns now_ms().
  Task<std::int64_t> synchronize(Executor& executor);
  /// Extrapolates from the last synchronize(), so it lags by the latency of that response. Before it, the local time.
  std::int64_t now_ms() const;

 private:
  // Both refer to the steady clock, so setting this machine's time has no effect.
  std::atomic<std::int64_t> offset_ms_{0};
  std::atomic<std::int64_t> fresh_until_ms_{0};
};

}  // namespace skerry::sql::internal
