// SPDX-License-Identifier: Apache-2.0
//
// Inventory implements the gRPC API of the `inventory` service. Several instances may share one database, and a call
// may be retried on any of them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "examples/shop/inventory/inventory_store.h"
#include "examples/shop/inventory/product_cache.h"
#include "examples/shop/service_config.h"
#include "inventory.skerry.h"

#include "skerry/base/clock.h"

namespace shop {

/// Default and maximum number of products per page.
inline constexpr int kDefaultPageSize = 20;
inline constexpr int kMaxPageSize = 200;

class Inventory final : public InventoryService {
 public:
  using Clock = std::function<WallTime()>;

  explicit Inventory(std::shared_ptr<InventoryStore> store, Clock clock = skerry::system_now,
                     skerry::Live<ServiceConfig> config = skerry::Live(ServiceConfig()));

  skerry::Task<Product> GetProduct(ProductRequest request) override;
  skerry::Task<ListProductsResponse> ListProducts(ListProductsRequest request) override;
  /// Takes the configured processing time.
  skerry::Task<Reservation> Reserve(ReserveRequest request) override;
  skerry::Task<Reservation> Confirm(ReservationRequest request) override;
  skerry::Task<Reservation> Release(ReservationRequest request) override;

  /// Releases the stock of expired reservations every kSweepInterval until cancelled. A failed sweep is logged and
  /// retried at the next interval.
  skerry::Task<> sweep_expired();

  struct Page {
    std::vector<ProductRow> products;
    /// Empty on the last page.
    std::string next;
  };
  /// Up to `limit` products, kMaxPageSize at most, after the SKU. Precondition: limit >= 1.
  skerry::Task<Page> page(std::string after, int limit);
  /// Returns NOT_FOUND for an unknown SKU.
  skerry::Task<ProductRow> product(std::string sku);
  ProductCache& cache() { return cache_; }

 private:
  const std::shared_ptr<InventoryStore> store_;
  const Clock clock_;
  const skerry::Live<ServiceConfig> config_;
  ProductCache cache_{store_};
};

}  // namespace shop
