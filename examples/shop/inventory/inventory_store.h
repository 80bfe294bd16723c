// SPDX-License-Identifier: Apache-2.0
//
// InventoryStore keeps products, stock and reservations in a database that all `inventory` instances share. Each call
// is one transaction, so stock and reservations change atomically even if a process is killed.
#pragma once

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "examples/shop/inventory/reservation.h"
#include "examples/shop/service_database.h"

#include "skerry/sql/database.h"

namespace shop {

/// Maximum reservations released per sweep; the next sweep continues with the rest.
inline constexpr std::size_t kMaxExpiredPerSweep = 500;

/// Thread-safe.
class InventoryStore {
 public:
  static std::vector<skerry::sql::Migration> migrations();
  /// The database must have those migrations, and outlive the store.
  explicit InventoryStore(skerry::sql::Database& database) : database_(database) {}

  /// Fills the products from the file in one exclusive transaction, unless an instance has already done so.
  skerry::Task<> seed(std::filesystem::path file);

  skerry::sql::Database& database() { return database_; }

  skerry::Task<std::optional<ProductRow>> product(std::string sku);
  /// The first `count` products whose SKU comes after `sku`.
  skerry::Task<std::vector<ProductRow>> products_after(std::string sku, std::size_t count);

  // The operations in stock.h, each in its own transaction.
  skerry::Task<Hold> reserve(std::string order_id, std::vector<WantedItem> items, WallTime now);
  skerry::Task<Hold> confirm(std::string order_id);
  skerry::Task<Hold> release(std::string order_id, WallTime now);

  /// Releases up to kMaxExpiredPerSweep expired holds and deletes reservations released kReleasedKept ago. Returns the
  /// number released. Writes nothing if there is nothing to do.
  skerry::Task<std::size_t> sweep(WallTime now);

 private:
  skerry::sql::Database& database_;
};

}  // namespace shop
