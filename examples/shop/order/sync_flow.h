// SPDX-License-Identifier: Apache-2.0
//
// SyncFlow places an order with a sequence of synchronous calls. Each step is durable before the next one starts:
//
//   1. check that the user exists
//   2. Reserve                     holds the stock for a few seconds
//   3. store as pending            with the idempotency key; marks stock and payment as begun
//   4. Charge
//   5. mark points and shipment as begun
//   6. Grant, CreateShipment       in parallel
//   7. Confirm                     makes the reservation permanent
//   8. store as completed          and only then respond
//
// After a refusal, the started steps are compensated before the response is sent. Recovery handles every other
// interruption.
#pragma once

#include <memory>
#include <string>

#include "examples/shop/order/downstream.h"
#include "examples/shop/order/new_order.h"
#include "examples/shop/order/order_store.h"
#include "examples/shop/order/recovery.h"

namespace shop {

/// Thread-safe. The Recovery must outlive this object.
class SyncFlow {
 public:
  SyncFlow(std::shared_ptr<OrderStore> store, std::shared_ptr<Downstream> downstream, Recovery& recovery);

  /// Places a valid order. Errors as in order.proto. Precondition: no concurrent order uses this key.
  skerry::Task<StoredOrder> place(NewOrder request, std::string idempotency_key);

 private:
  skerry::Task<StoredOrder> take_steps(std::string order_id, NewOrder request, std::string idempotency_key);
  skerry::Task<> complete(StoredOrder order, std::string idempotency_key, std::string request_text);
  skerry::Task<> grant_points_and_ship(StoredOrder order);
  skerry::Task<> undo(Recovery::Attempt& attempt, std::string order_id);

  const std::shared_ptr<OrderStore> store_;
  const std::shared_ptr<Downstream> downstream_;
  Recovery& recovery_;
};

}  // namespace shop
