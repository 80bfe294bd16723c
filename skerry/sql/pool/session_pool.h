// SPDX-License-Identifier: Apache-2.0
//
// SessionPool lends a limited number of sessions to the tasks of all workers, first come, first served. Thread-safe.
//
// Invariants:
//  1. Each Lease holds one permit and counts in size_, also while its session is being opened or recovered.
//  2. An idle session is attached only to a worker in sweepers_. That worker's sweep task detaches it when the runtime
//     stops, so the pool may outlive the runtime.
//  3. The permits in existence number max_connections plus excess_permits_, less withheld_permits_.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/sql/database.h"
#include "skerry/sql/pool/connector.h"
#include "skerry/sql/pool/pool_metrics.h"

namespace skerry::sql::internal {

class SessionPool : public std::enable_shared_from_this<SessionPool> {
 public:
  /// Returns its session to the pool. A session that is busy or in a transaction is first recovered in the background.
  class Lease {
   public:
    Lease(Lease&&) noexcept = default;
    ~Lease();
    PooledSession& operator*() const { return *session_; }
    /// The pool's connector when the lease began.
    const Connector& connector() const { return *connector_; }

   private:
    friend class SessionPool;
    explicit Lease(std::shared_ptr<SessionPool> pool) : pool_(std::move(pool)) {}

    std::shared_ptr<SessionPool> pool_;
    std::shared_ptr<Connector> connector_;
    std::unique_ptr<PooledSession> session_;
    bool needs_ping_ = false;
    bool may_recover_ = true;
  };

  explicit SessionPool(std::shared_ptr<Connector> connector);

  /// Opens the first session, without retries.
  Task<> connect();
  /// Returns a healthy session that is attached to this worker.
  Task<Lease> acquire();
  std::shared_ptr<Connector> connector() const;
  /// Adopts the connector's limits, and with `replaces_sessions` its credentials for all sessions. No lease is
  /// disturbed.
  void set_connector(std::shared_ptr<Connector> connector, bool replaces_sessions);
  /// Keeps the current sessions from being lent again.
  void replace_sessions();
  /// Closes the idle sessions, and the others when they return. Needs no runtime.
  void close();
  /// Sets the members that count connections.
  DatabaseStats stats() const;

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Idle {
    std::unique_ptr<PooledSession> session;
    Time since;
  };

  // The caller has a permit. The lease has no session if the caller should open one.
  Lease take(bool may_grow);
  Task<> acquire_permit();
  // Returns false if the pool cannot grow. Otherwise the caller counts among growth_waiters_.
  bool begin_wait_for_growth();
  Task<> keep_adding_permits();
  Task<Lease> make_ready(Lease lease);
  Error retryable_if_rotating(Error error, const Connector& used) const;
  void give_back(std::unique_ptr<PooledSession> session);
  bool expired(const PooledSession& session, Time now) const;
  void close_expired();
  // The caller holds the mutex.
  const PostgresOptions& options() const { return connector_->options().postgres; }
  void update_metrics();
  static Task<> recover(Lease lease);
  static Task<> sweep(std::shared_ptr<SessionPool> pool);

  std::shared_ptr<Connector> connector_;  // guarded by mutex_
  // The permits that come into existence only when callers keep waiting. Guarded by mutex_.
  std::size_t withheld_permits_;
  std::size_t growth_waiters_ = 0;
  Time next_growth_ = Time::min();
  Semaphore permits_;
  Event closed_;
  telemetry::Gauge waiting_;
  mutable std::mutex mutex_;
  // Reset by close(), because background tasks may keep the pool for longer than the Telemetry exists.
  std::optional<PoolMetrics> metrics_;
  std::vector<Idle> idle_;  // most recently used last
  std::vector<Worker*> sweepers_;
  std::size_t size_ = 0;
  // The permits that leases still hold after the pool has shrunk.
  std::size_t excess_permits_ = 0;
  // When a session fails, those that were idle at the time are pinged. When a ping fails, all older sessions are
  // closed, so that a frozen server costs one timeout instead of one for each session.
  Time last_failure_ = Time::min();
  Time close_opened_before_ = Time::min();
};

}  // namespace skerry::sql::internal
