// SPDX-License-Identifier: Apache-2.0
//
// ProductCache serves a product's name and price from a cache, in memory or also on Redis. The key holds the product's
// version, which is read from the database together with the stock. No instance therefore returns an old price or
// stock level, and a change needs no invalidation.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "examples/shop/inventory/inventory_store.h"

#include "skerry/cache/cache.h"

namespace shop {

/// Thread-safe once the store is open.
class ProductCache {
 public:
  explicit ProductCache(std::shared_ptr<InventoryStore> store);

  /// Shares the entries through Redis unless the URL is empty. Call before the first lookup.
  skerry::Result<> use_redis(std::string url);

  skerry::Task<std::optional<ProductRow>> product(std::string sku);

 private:
  const std::shared_ptr<InventoryStore> store_;
  skerry::cache::Cache<std::optional<ProductRow>> versions_;
};

}  // namespace shop
