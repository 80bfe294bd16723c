// SPDX-License-Identifier: Apache-2.0
//
// The business logic of `inventory`. The functions change stock and reservations inside the caller's transaction, so
// the caller can record the triggering request or command atomically.
//
//   Hold hold = co_await reserve_stock(transaction, order_id, items, now);
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "examples/shop/inventory/reservation.h"

#include "skerry/sql/transaction.h"

namespace shop {

skerry::Task<std::optional<ProductRow>> find_product(skerry::sql::Executor& executor, std::string sku);

/// InventoryService.Reserve for already merged items. Writes nothing on failure.
skerry::Task<Hold> reserve_stock(skerry::sql::Transaction& transaction, std::string order_id,
                                 std::vector<WantedItem> items, WallTime now);
/// InventoryService.Confirm. Writes nothing on failure.
skerry::Task<Hold> confirm_stock(skerry::sql::Transaction& transaction, std::string order_id);
/// InventoryService.Release.
skerry::Task<Hold> release_stock(skerry::sql::Transaction& transaction, std::string order_id, WallTime now);

/// Puts the items of a reservation back. Precondition: it is held or confirmed.
skerry::Task<> give_back(skerry::sql::Transaction& transaction, std::string order_id, WallTime now);

/// Converts a time to its stored representation.
std::int64_t milliseconds_of(WallTime time);

}  // namespace shop
