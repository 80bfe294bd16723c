// SPDX-License-Identifier: Apache-2.0
//
// Runs a middleware of skerry/http as part of a stage.
#pragma once

#include <utility>

#include "platform/gateway/stage/stage.h"
#include "skerry/http/middleware.h"

namespace skerry::platform::gateway {

/// The middleware sees a copy of the request's method and headers. `rest` runs only if it passes the request on.
inline Task<http::Response> run_middleware(const http::Middleware* middleware, const RequestContext* context,
                                           Task<http::Response> rest) {
  const http::Handler handler = [&rest](http::Request&&) { return std::move(rest); };
  http::Request copy(http::RequestHead{.method = context->request.method, .headers = context->request.headers});
  co_return co_await (*middleware)(std::move(copy), http::Next(handler));
}

}  // namespace skerry::platform::gateway
