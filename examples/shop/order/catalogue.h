// SPDX-License-Identifier: Apache-2.0
//
// The catalogue is the order service's local copy of users, products and prices, updated by events from the services
// that own them. It lets the service validate and price an order without a remote call.
//
//   co_await save_product(transaction, changed);              // in the handler of ProductChanged
//   StoredOrder order = co_await price_order(database, request);
//
// The copy may lag slightly behind, and an order is charged the price in the copy.
#pragma once

#include "events.pb.h"
#include "examples/shop/order/new_order.h"
#include "examples/shop/order/order_rows.h"

#include "skerry/sql/database.h"

namespace shop {

skerry::Task<> save_user(skerry::sql::Transaction& transaction, UserChanged user);
skerry::Task<> save_product(skerry::sql::Transaction& transaction, ProductChanged product);

/// Converts a valid request to an event-driven order, accepted now, with a new id; items are merged by SKU. Errors:
/// NOT_FOUND for a user or product missing from the replica, INVALID_ARGUMENT for more than kMaxQuantity of one product
/// or a total above kMaxAmountCents.
skerry::Task<StoredOrder> price_order(skerry::sql::Executor& executor, NewOrder request);

}  // namespace shop
