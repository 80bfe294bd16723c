// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/order/ownership.h"

#include "examples/shop/order/order_routes.h"

#include "skerry/auth/identity_headers.h"

namespace shop {

using skerry::Error;
using skerry::Task;
namespace http = skerry::http;

namespace {

/// Empty if the request is not restricted to one buyer.
std::string signed_in_buyer(const http::Request& request) {
  const skerry::auth::Identity caller = skerry::auth::read_identity_headers(request.headers);
  return caller.has_role("admin") ? "" : caller.subject;
}

}  // namespace

Task<http::Response> require_own_user_id(http::Request request, http::Next next) {
  if (const std::string buyer = signed_in_buyer(request); !buyer.empty()) {
    std::string body = co_await request.body.read_all(kMaxOrderBytes);
    const NewOrder order = co_await skerry::parse_json<NewOrder>(body);
    if (order.user_id != buyer)
      co_return Error::permission_denied("you can only order for yourself; set user_id to {}", buyer);
    request.body = http::Body(std::move(body));
    const std::string key(request.headers.get("idempotency-key").value_or(""));
    if (!key.empty()) co_await request.headers.set("idempotency-key", buyer + '/' + key);
  }
  co_return co_await next(std::move(request));
}

http::Middleware require_own_order(std::shared_ptr<Orders> orders) {
  return http::Middleware([orders = std::move(orders)](http::Request request, http::Next next) -> Task<http::Response> {
    if (const std::string buyer = signed_in_buyer(request); !buyer.empty()) {
      const StoredOrder order = co_await orders->get(request.param("id"));
      if (order.user_id != buyer) co_return Error::not_found("order {} not found", order.order_id);
    }
    co_return co_await next(std::move(request));
  });
}

}  // namespace shop
