// SPDX-License-Identifier: Apache-2.0
//
// Middleware wraps handlers. It takes the request and the next handler and returns the response. It may inspect or
// modify both messages, or respond without calling the handler.
//
//   Task<http::Response> require_key(http::Request request, http::Next next) {
//     if (request.headers.get("x-api-key") != "secret") co_return Error::unauthenticated("no valid x-api-key");
//     co_return co_await next(std::move(request));
//   }
//
//   http::RouteGroup api = routes.group("/api");
//   api.use(require_key);
//
// `next(request)` propagates the handler's error through the outer middleware to the server, which turns it into a
// response. `next.respond(request)` converts the error immediately; use it in middleware that must process every
// response.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>

#include "skerry/http/message.h"

namespace skerry::http {

/// The remaining middleware and the handler. Valid while the middleware's task runs.
class Next {
 public:
  explicit Next(const Handler& handler) : handler_(&handler) {}

  /// Runs the rest of the chain and propagates its error.
  SKERRY_COPIES_ARGUMENTS Task<Response> operator()(Request&& request) const { return (*handler_)(std::move(request)); }
  /// Runs the rest of the chain and converts an error with error_response. A panic still propagates to the server,
  /// which responds with 500.
  SKERRY_COPIES_ARGUMENTS Task<Response> respond(Request&& request) const {
    return answered((*handler_)(std::move(request)));
  }

 private:
  static Task<Response> answered(Task<Response> response);

  const Handler* handler_;
};

/// Called concurrently on all workers, like a handler, so it must be thread-safe.
using Middleware = std::function<Task<Response>(Request, Next)>;

/// Returns `handler` wrapped in `middleware`.
Handler wrap(Middleware middleware, Handler handler);

using ErrorAnswer = std::function<Response(const Error&)>;
/// Converts errors, including those for unknown paths, to responses with `answer`. Add it after middleware that
/// inspects all responses, such as access_log. For one JSON format in all routes, see skerry/http/error_format.h.
Middleware map_errors(ErrorAnswer answer);

/// A request timeout: cancels the handler and responds with 504 after `limit`. Streaming the response body does not
/// count.
Middleware limit_time(std::chrono::nanoseconds limit);

/// Rejects larger request bodies with 413: before the handler runs if the size is declared, otherwise when the handler
/// reads past the limit. Use it for routes that need a lower limit than ServerOptions::max_body_bytes.
Middleware limit_body(std::uint64_t max_bytes);

/// Sets the size of the largest body that FromJson and FromForm accept, which is otherwise 1 MiB. The innermost one
/// counts. ServerOptions::max_body_bytes still applies.
Middleware limit_parsed_body(std::size_t max_bytes);

}  // namespace skerry::http
