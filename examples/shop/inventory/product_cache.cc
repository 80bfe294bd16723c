// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/inventory/product_cache.h"

#include <utility>

namespace shop {

using skerry::Result;
using skerry::Task;

namespace {

struct VersionAndStock {
  std::int64_t version = 0;
  std::int64_t stock = 0;
};
BOOST_DESCRIBE_STRUCT(VersionAndStock, (), (version, stock))

auto make_product_cache(std::string redis_url) {
  return skerry::cache::Cache<std::optional<ProductRow>>::make({.name = "products", .redis = {std::move(redis_url)}});
}

}  // namespace

ProductCache::ProductCache(std::shared_ptr<InventoryStore> store)
    : store_(std::move(store)), versions_(*make_product_cache("")) {}

Result<> ProductCache::use_redis(std::string url) {
  auto cache = make_product_cache(std::move(url));
  if (!cache) return fail(std::move(cache));
  versions_ = *std::move(cache);
  return {};
}

Task<std::optional<ProductRow>> ProductCache::product(std::string sku) {
  const auto current =
      co_await store_->database().one<VersionAndStock>("select version, stock from products where sku = ?", sku);
  if (!current) co_return std::nullopt;
  std::optional<ProductRow> row =
      co_await versions_.get(fmt::format("{}@{}", sku, current->version), [&] { return store_->product(sku); });
  if (row) row->stock = current->stock;
  co_return row;
}

}  // namespace shop
