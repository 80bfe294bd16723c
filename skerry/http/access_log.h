// SPDX-License-Identifier: Apache-2.0
//
// Middleware for an access log and request IDs. Every request has a span and metrics without them; use them if you want
// one log line per request.
//
//   routes.use(http::request_id());
//   routes.use(http::access_log());
//
//   {"time":"...","level":"info","service":"order","trace_id":"...","message":"request","fields":{"method":"GET",
//    "path":"/orders/17","route":"/orders/{id}","status":200,"bytes":412,"duration_ms":3.25,"peer":"127.0.0.1:51234",
//    "request_id":"6f0c..."}}
#pragma once

#include "skerry/http/middleware.h"

namespace skerry::http {

inline constexpr std::string_view kRequestIdField = "x-request-id";
/// A longer ID from a client is replaced.
inline constexpr std::size_t kMaxRequestIdBytes = 128;

/// Assigns every request an ID and echoes it in the response. Keeps the ID from the client or gateway if it consists of
/// letters, digits, '-', '_' and '.'; otherwise generates one. The handler finds the ID in the request headers.
Middleware request_id();

/// Logs one line per response. A streaming response is logged when its body ends, with the number of bytes sent. The
/// query string is omitted because it may contain sensitive data.
Middleware access_log();

}  // namespace skerry::http
