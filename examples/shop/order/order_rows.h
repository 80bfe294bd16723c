// SPDX-License-Identifier: Apache-2.0
//
// The stored form of an order, and the SQL statements that several transactions share.
//
//   std::optional<StoredOrder> order = co_await find_order(transaction, order_id);
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "examples/shop/order/order_config.h"
#include "examples/shop/order/order_steps.h"

#include "skerry/base/json.h"
#include "skerry/sql/database.h"

namespace shop {

enum class OrderState : std::uint8_t {
  kPending,     ///< Sync mode: being placed; not yet reported to any caller.
  kAccepted,    ///< Events mode: stored and acknowledged, but not finished.
  kCancelling,  ///< Events mode: cancellation requested, compensation incomplete.
  kCompleted,
  kCancelled,
};

/// "pending", "accepted", "cancelling", "completed" or "cancelled".
const char* order_state_name(OrderState state);

struct OrderLine {
  std::string sku;
  std::string name;
  std::int64_t quantity = 0;
  std::int64_t price_cents = 0;
};
BOOST_DESCRIBE_STRUCT(OrderLine, (), (sku, name, quantity, price_cents))

struct StoredOrder {
  std::string order_id;
  std::string user_id;
  OrderMode mode = OrderMode::kSync;
  OrderState state = OrderState::kPending;
  std::int64_t total_cents = 0;
  std::chrono::sys_time<std::chrono::milliseconds> created_at;
  /// Steps that were begun and not undone.
  StepSet begun;
  /// Why it was cancelled; empty in other states.
  std::string reason;
  std::vector<OrderLine> items;
};

/// The order for an idempotency key, and the fingerprint of the original request.
struct KeyRow {
  std::string order_id;
  std::string request;
};
BOOST_DESCRIBE_STRUCT(KeyRow, (), (order_id, request))

skerry::Task<std::optional<StoredOrder>> find_order(skerry::sql::Executor& executor, std::string order_id);

/// Stores a new order, together with its idempotency key unless that is empty. ALREADY_EXISTS if the id or the key is
/// taken.
skerry::Task<> insert_order(skerry::sql::Transaction& transaction, StoredOrder order, std::string idempotency_key,
                            std::string request);

/// Returns the current span as a `traceparent` header, or "" outside any span. An order stores that of the request that
/// placed or cancelled it, so that a later rollback can link to the request.
std::string current_traceparent();

/// Returns the sequence number for the order's next event, starting at 1.
skerry::Task<std::int64_t> next_version(skerry::sql::Transaction& transaction, std::string order_id);

}  // namespace shop
