// SPDX-License-Identifier: Apache-2.0
//
// Recovery compensates the steps that an order has started in other services when the order is cancelled or interrupted
// (by an error, a disconnected caller or a killed process).
//
// OrderStore records a step before it starts, so a crash at any point leaves one of these states:
//
//   stock reserved, order not stored   the reservation expires, because only Confirm makes it permanent
//   stored as pending                  after kPlacingTimeout, all steps are compensated and the row is deleted
//   stored as completed                the order is valid; a retry with its idempotency key returns it
//   cancelled with steps begun         at the next start, the remaining steps are compensated
//
// Compensations are correct whether or not their step arrived (order_steps.h), and are retried until they succeed. If a
// step fails and the process survives, the order is rolled back the same way immediately.
//
// A rollback in the background has its own trace, with the order's id and a link to the interrupted request.
//
// On PostgreSQL, and during a release, several instances place orders. Each takes over the orders that have been
// pending for kPlacingTimeout. It marks them as abandoned first, so an instance that was only slow cannot complete
// them.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "examples/shop/order/downstream.h"
#include "examples/shop/order/order_store.h"

#include "skerry/async/sync.h"

namespace shop {

/// Maximum orders queued for compensation. Overflow is safe: the reservation expires or a scan finds the row.
inline constexpr std::size_t kMaxAbandoned = 1'000;
/// Retry delay after a service fails to respond.
inline constexpr std::chrono::milliseconds kRecoveryPause{1'000};
/// How long a pending order is left to the instance that is placing it.
inline constexpr std::chrono::seconds kPlacingTimeout{10};
/// Unsettled orders that are read at a time.
inline constexpr std::size_t kUnsettledBatch = 100;

/// Thread-safe.
class Recovery {
 public:
  Recovery(std::shared_ptr<OrderStore> store, std::shared_ptr<Downstream> downstream);
  Recovery(const Recovery&) = delete;
  Recovery& operator=(const Recovery&) = delete;

  /// Scope guard for placing or cancelling an order, created before the first step. Unless completed, its destructor
  /// hands the order to recovery, however the task ended.
  class Attempt {
   public:
    Attempt(Recovery& recovery, std::string order_id);
    ~Attempt();
    Attempt(const Attempt&) = delete;
    Attempt& operator=(const Attempt&) = delete;
    /// Marks the order as needing no compensation.
    void complete() { completed_ = true; }

   private:
    Recovery& recovery_;
    const std::string order_id_;
    const skerry::telemetry::SpanContext request_;
    bool completed_ = false;
  };

  /// Runs outstanding compensations based on the stored state: all for a pending order, which is then deleted, the
  /// remaining ones for a cancelled order, none for a completed order, and the reservation for an unknown order. If a
  /// service does not respond, the others are still called and its error is returned.
  skerry::Task<> settle(std::string order_id);
  /// Whether a retry of the order has to wait, because another instance may still be placing it.
  bool may_be_placed_elsewhere(const StoredOrder& order) const;

  /// Settles abandoned orders and those left by earlier processes, until cancelled.
  skerry::Task<> run();

 private:
  struct Unfinished {
    std::string order_id;
    /// The span of the request that left the order unfinished.
    skerry::telemetry::SpanContext request;
  };

  skerry::Task<> undo_steps(StoredOrder order);
  skerry::Task<bool> settle_abandoned();
  skerry::Task<bool> settle_stored();
  skerry::Task<bool> try_to_settle(Unfinished unfinished);
  std::deque<Unfinished> take_abandoned();
  bool has_peers() const { return store_->database().engine() != skerry::sql::Engine::kSqlite; }
  bool is_in_flight(const std::string& order_id) const;

  const std::shared_ptr<OrderStore> store_;
  const std::shared_ptr<Downstream> downstream_;
  skerry::Event wake_;
  mutable std::mutex mutex_;
  // An order can have concurrent attempts: two cancel requests.
  std::multiset<std::string> in_flight_;
  std::deque<Unfinished> abandoned_;
};

}  // namespace shop
