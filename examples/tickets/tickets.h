// SPDX-License-Identifier: Apache-2.0
//
// A ticket sale of four services, in which each of eight classic mistakes can be switched on. The guide is
// examples/tickets/README.md.
#pragma once

#include <cstdint>
#include <string>

#include "skerry/events/service_bus.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

namespace tickets {

enum class Mistake : std::uint8_t {
  kNone,
  kPublishOutsideTransaction,
  kHandlerNotIdempotent,
  kMissingCompensation,
  kChargeWithoutKey,
  kLostUpdate,
  kRelianceOnOrder,
  kStaleCacheFill,
  kBreakingMigration,
};

/// The test sets it before a simulation.
inline Mistake planted = Mistake::kNone;

struct Order {
  int id = 0;
};
BOOST_DESCRIBE_STRUCT(Order, (), (id))

struct OrderEnded {
  int id = 0;
  std::string state;
};
BOOST_DESCRIBE_STRUCT(OrderEnded, (), (id, state))

struct Charge {
  std::string key;
  int order = 0;
};
BOOST_DESCRIBE_STRUCT(Charge, (), (key, order))

struct Price {
  int cents = 0;
};
BOOST_DESCRIBE_STRUCT(Price, (), (cents))

/// Takes orders, and completes each with a saga: reserve a seat, then charge.
void set_up_order(skerry::Service& app);
/// The next version of that service, with a migration.
void set_up_next_order(skerry::Service& app);
/// Has 100 seats, and their price.
void set_up_stock(skerry::Service& app);
/// Declines every fifth order.
void set_up_payment(skerry::Service& app);
/// Shows the orders, which it learns of by events, and the price, which it caches.
void set_up_board(skerry::Service& app);

}  // namespace tickets
