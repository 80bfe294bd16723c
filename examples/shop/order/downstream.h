// SPDX-License-Identifier: Apache-2.0
//
// Downstream performs the steps of an order by calling the services that own them. Each call has the configured timeout
// and is retried if the instance has gone away. Every method called this way is idempotent, keyed by the order ID.
//
//   Reservation reservation = co_await downstream.reserve(order_id, items);
//
// DEADLINE_EXCEEDED and UNAVAILABLE errors name the service that did not respond. All other errors come from the
// service itself.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "examples/shop/order/new_order.h"
#include "examples/shop/order/order_config.h"
#include "examples/shop/order/order_steps.h"
#include "inventory.skerry.h"
#include "logistics.skerry.h"
#include "payment.skerry.h"
#include "points.skerry.h"
#include "user.skerry.h"

#include "skerry/async/live.h"

namespace shop {

/// Maximum attempts per call, and the initial backoff, which doubles on each retry.
inline constexpr int kMaxAttempts = 4;
inline constexpr std::chrono::milliseconds kFirstPause{10};

/// Clients of the services that an order needs.
struct Services {
  std::shared_ptr<UserService> user;
  std::shared_ptr<InventoryService> inventory;
  std::shared_ptr<PaymentService> payment;
  std::shared_ptr<PointsService> points;
  std::shared_ptr<LogisticsService> logistics;
};

/// Thread-safe.
class Downstream {
 public:
  Downstream(Services services, skerry::Live<OrderConfig> config);

  /// Returns NOT_FOUND for an unknown user.
  skerry::Task<> check_user(std::string user_id);
  skerry::Task<Reservation> reserve(std::string order_id, std::vector<NewOrderItem> items);
  skerry::Task<> charge(std::string order_id, std::string user_id, std::int64_t amount_cents);
  skerry::Task<> grant_points(std::string order_id, std::string user_id, std::int64_t amount_cents);
  skerry::Task<> ship(std::string order_id, std::string user_id);
  /// Makes the reservation permanent. Returns UNAVAILABLE if it has already expired.
  skerry::Task<> confirm_stock(std::string order_id);

  /// The step's compensation.
  skerry::Task<> undo(OrderStep step, std::string order_id);

 private:
  template <class R, class Service, class Q>
  skerry::Task<R> call(const char* name, std::shared_ptr<Service> service, skerry::Task<R> (Service::*method)(Q),
                       Q request);

  const Services services_;
  const skerry::Live<OrderConfig> config_;
};

}  // namespace shop
