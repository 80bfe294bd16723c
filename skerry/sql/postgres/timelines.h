// SPDX-License-Identifier: Apache-2.0
//
// A promotion starts a new timeline. A primary that comes back after it still accepts writes on the old one, and those
// are lost when it becomes a standby. Timelines remembers the latest timeline of each cluster. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>

#include "skerry/sql/postgres/session.h"

namespace skerry::sql::internal::postgres {

class Timelines {
 public:
  /// Fails with UNAVAILABLE if the server is on an earlier timeline than one that was checked before. Accepts a server
  /// that does not tell its timeline.
  Task<> check(Session& session, Session::Timeout timeout);
  /// When check() last learned of a promotion. A session that is older may lead to the server that was replaced.
  std::chrono::steady_clock::time_point last_failover() const { return last_failover_; }

 private:
  std::int64_t advance(std::int64_t cluster, std::int64_t timeline);

  std::mutex mutex_;
  std::map<std::int64_t, std::int64_t> latest_;  // by system identifier
  std::atomic<std::chrono::steady_clock::time_point> last_failover_{std::chrono::steady_clock::time_point::min()};
};

}  // namespace skerry::sql::internal::postgres
