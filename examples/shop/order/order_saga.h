// SPDX-License-Identifier: Apache-2.0
//
// The "order" saga processes an accepted order. Each step sends a command to the responsible service and ends when that
// service replies. The steps, their commands and their compensations:
//
//   reserve               ReserveStock     ReleaseStock
//   charge                ChargePayment    RefundPayment
//   points (parallel)     GrantPoints      RevokePoints
//   shipment (parallel)   ShipOrder        StopShipment
//
// A refusal or a cancellation compensates the completed steps in reverse order. One transaction writes the outcome to
// the order and publishes it.
//
// An order waits indefinitely for a service that is down. Only a business refusal makes it fail.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "examples/shop/order/new_order.h"
#include "examples/shop/order/order_rows.h"
#include "examples/shop/topic_names.h"

#include "skerry/events/outbox.h"
#include "skerry/saga/runner.h"

namespace shop {

inline constexpr const char* kOrderSaga = "order";
/// Reply timeout, after which a possibly lost command is resent, and the maximum backoff before
/// resending.
inline constexpr std::chrono::seconds kAnswerLimit{60};
inline constexpr std::chrono::minutes kMaxCommandPause{5};
/// How long a finished order can be cancelled. Shorter than the other services retain their records of it.
inline constexpr std::chrono::hours kKeepEnded{24 * 14};

/// The saga's data.
struct OrderWork {
  std::string user_id;
  std::int64_t total_cents = 0;
  std::vector<NewOrderItem> items;
};
BOOST_DESCRIBE_STRUCT(OrderWork, (), (user_id, total_cents, items))

OrderWork order_work(const StoredOrder& order);

/// The outbox outlives the definition.
skerry::saga::Definition<OrderWork> order_saga(skerry::events::Outbox& outbox, const Topics& topics);

}  // namespace shop
