// SPDX-License-Identifier: Apache-2.0
//
// Middleware that keeps signed-in buyers to their own orders. The gateway identifies the caller (secured.yaml), but
// only this service knows who owns an order. Requests without an identity, as in the open shop, are not restricted.
#pragma once

#include <memory>

#include "examples/shop/order/orders.h"

#include "skerry/http/middleware.h"

namespace shop {

/// For POST /api/orders: the body's `user_id` must be the caller. Gives each buyer separate idempotency keys.
skerry::Task<skerry::http::Response> require_own_user_id(skerry::http::Request request, skerry::http::Next next);

/// For routes with {id}: another buyer's order is NOT_FOUND, like one that does not exist.
skerry::http::Middleware require_own_order(std::shared_ptr<Orders> orders);

}  // namespace shop
