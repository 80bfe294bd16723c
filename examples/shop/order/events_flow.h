// SPDX-License-Identifier: Apache-2.0
//
// EventsFlow places an order in events mode. One transaction stores the accepted order, its idempotency key, its first
// event and the start of its saga. The response follows immediately, without involving another service or the broker.
// Replies from the other services then drive the saga (order_saga.h) until the order is completed, or cancelled and
// fully compensated.
//
//   POST -> accepted -> ... -> completed                    cancel of either: -> cancelling -> cancelled
//                          \-> cancelled, with a reason
//
// The service subscribes to user and product changes, for the catalogue, to the replies to its commands, and to the
// payments that the `risk` service flags. Several instances may share the database.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "examples/shop/order/new_order.h"
#include "examples/shop/order/order_store.h"
#include "examples/shop/topic_names.h"

#include "skerry/events/service_bus.h"
#include "skerry/saga/runner.h"

namespace shop {

/// How long after its acceptance a completed order can be stopped for a flagged payment. After that, the parcel counts
/// as sent. An unfinished order can always be stopped.
inline constexpr std::chrono::hours kStopWindow{1};

struct EventsFlowOptions {
  Topics topics = {};
  /// The consumer group.
  std::string group = "order";
};

/// Thread-safe once open.
class EventsFlow {
 public:
  EventsFlow(std::shared_ptr<OrderStore> store, std::shared_ptr<skerry::events::ServiceBus> events,
             EventsFlowOptions options = {});

  /// Creates the tables and subscribes. Call after opening the store and events, and before running the events.
  skerry::Task<> open();

  /// Accepts a valid order. Errors: as price_order; UNAVAILABLE where the service was started without a broker;
  /// ALREADY_EXISTS where the idempotency key is taken.
  skerry::Task<StoredOrder> place(NewOrder request, std::string idempotency_key);

  /// Starts compensating the order and returns its current state; a no-op if it is already being cancelled. Errors:
  /// NOT_FOUND for an unknown order; FAILED_PRECONDITION if it finished at least kKeepEnded ago.
  skerry::Task<StoredOrder> cancel(std::string order_id);

  /// Runs the sagas until cancelled; returns immediately without a broker.
  skerry::Task<> run();

  /// Precondition: open.
  skerry::saga::Runner& sagas() { return *sagas_; }

 private:
  template <class Done>
  void take_answers(std::string topic);
  void take_refusals(std::string topic);
  void keep_catalogue();
  skerry::Task<> answer(skerry::sql::Transaction& tx, std::string step, skerry::saga::Reply reply);
  skerry::Task<StoredOrder> cancel_in(skerry::sql::Transaction& tx, std::string order_id, std::string reason);
  skerry::Task<> stop(skerry::sql::Transaction& tx, std::string order_id, std::string reason);

  const std::shared_ptr<OrderStore> store_;
  const std::shared_ptr<skerry::events::ServiceBus> events_;
  const EventsFlowOptions options_;
  std::optional<skerry::saga::Runner> sagas_;
};

}  // namespace shop
