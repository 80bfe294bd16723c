// SPDX-License-Identifier: Apache-2.0
//
// OrderStore keeps orders in the service's own database. These invariants apply to sync mode; in events mode, the saga
// tracks the outstanding compensations (events_flow.h).
//
//  1. A pending order has not been reported to any caller. It is either completed, or deleted once fully compensated.
//  2. A cancelled order is kept. A completed order can only become cancelled, and cancellation is final.
//  3. `begun` holds every started step that is not known to be compensated. A step is added before its first call and
//     removed after its compensation succeeds. The stock step starts before the order is stored, with a reservation
//     that expires unless it is confirmed.
//  4. The orders that need compensation are therefore pending orders that no task is placing, and cancelled orders
//     with steps in `begun`. `unsettled` finds them, even after a crash.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "examples/shop/order/order_rows.h"
#include "examples/shop/service_database.h"

#include "skerry/telemetry/span_context.h"

namespace shop {

/// Thread-safe. Each call is one transaction.
class OrderStore {
 public:
  static std::vector<skerry::sql::Migration> migrations();
  /// The database must have those migrations, and outlive the store.
  explicit OrderStore(skerry::sql::Database& database) : database_(database) {}
  skerry::sql::Database& database() { return database_; }

  skerry::Task<std::optional<StoredOrder>> find(std::string order_id);
  skerry::Task<std::optional<KeyRow>> find_key(std::string idempotency_key);
  /// Returns the span of the request that placed or cancelled a sync order; invalid ids if that is unknown.
  skerry::Task<skerry::telemetry::SpanContext> find_request(std::string order_id);

  /// Stores a new order as pending with the steps that it begins with, together with its idempotency key unless that is
  /// empty. ALREADY_EXISTS if the id or the key is taken.
  skerry::Task<> insert_pending(StoredOrder order, std::string idempotency_key, std::string request);
  /// Adds steps that are about to begin. ABORTED if the order is not pending.
  skerry::Task<> begin(std::string order_id, StepSet steps);
  /// Marks a pending order completed. Returns ABORTED if it is not pending.
  skerry::Task<> complete(std::string order_id);
  /// Makes begin() and complete() fail for a pending order from now on, whichever instance is placing it.
  skerry::Task<> abandon(std::string order_id);
  skerry::Task<bool> is_abandoned(std::string order_id);
  /// Cancels a completed order with this reason and returns it; a no-op if already cancelled. Errors: NOT_FOUND if
  /// unknown, ABORTED if pending. Precondition: it is a sync order.
  skerry::Task<StoredOrder> cancel(std::string order_id, std::string reason);
  /// Clears compensated steps. A pending order with no steps left is deleted, which frees its
  /// idempotency key.
  skerry::Task<> undone(std::string order_id, StepSet steps);

  /// Returns up to `count` ids of sync orders that may need compensation, in id order, starting after
  /// `order_id`.
  skerry::Task<std::vector<std::string>> unsettled(std::string order_id, std::size_t count);

 private:
  skerry::sql::Database& database_;
};

}  // namespace shop
