// SPDX-License-Identifier: Apache-2.0
//
// The HTTP routes that `order` serves in addition to gRPC. An order is
// {"order_id", "user_id", "status", "total_cents", "items": [{"sku", "name", "quantity", "price_cents"}], "created_at"}
// with status "pending", "accepted", "cancelling", "completed" or "cancelled" (order_rows.h) and an RFC 3339 timestamp.
// A cancelled order also has a "reason".
#pragma once

#include <cstddef>
#include <memory>

#include "examples/shop/order/orders.h"

#include "skerry/http/message.h"

namespace shop {

/// Maximum body size for POST /api/orders.
inline constexpr std::size_t kMaxOrderBytes = std::size_t{256} << 10;

/// POST /api/orders with {"user_id", "items": [{"sku", "quantity"}]} and an optional Idempotency-Key header for safe
/// retries. Returns 201 with the order and its Location. In sync mode the order is complete, or is rolled back and
/// rejected with 409 and the reason OUT_OF_STOCK, PAYMENT_DECLINED or ADDRESS_NOT_SERVED (refusal.h). In events mode it
/// is accepted, and later completed or cancelled with one of these reasons.
skerry::Task<skerry::http::Response> create_order(std::shared_ptr<Orders> orders, skerry::http::Request request);

/// GET /api/orders/{id}.
skerry::Task<skerry::http::Response> get_order(std::shared_ptr<Orders> orders, skerry::http::Request request);

/// POST /api/orders/{id}/cancel. Sync orders: returns the cancelled order once stock, payment, points and shipment are
/// compensated; 503 or 504 if a service does not respond (the order is still cancelled, and compensated later).
/// Event-driven orders: returns the order, usually cancelling; it is cancelled once fully compensated.
skerry::Task<skerry::http::Response> cancel_order(std::shared_ptr<Orders> orders, skerry::http::Request request);

}  // namespace shop
