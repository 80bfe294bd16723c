// SPDX-License-Identifier: Apache-2.0
//
// The HTTP routes that `inventory` serves in addition to gRPC.
#pragma once

#include <memory>

#include "examples/shop/inventory/inventory.h"

#include "skerry/http/message.h"

namespace shop {

/// GET /api/inventory/{sku}: {"sku", "name", "price_cents", "stock"}.
skerry::Task<skerry::http::Response> get_product(std::shared_ptr<Inventory> inventory, skerry::http::Request request);

/// GET /api/products?limit=20&after=SKU: {"products": [...], "next"}. Pass `next` as `after` to get the next page; it
/// is empty on the last page. Returns INVALID_ARGUMENT unless the limit is a positive integer; the limit is clamped to
/// kMaxPageSize.
skerry::Task<skerry::http::Response> list_products(std::shared_ptr<Inventory> inventory, skerry::http::Request request);

}  // namespace shop
