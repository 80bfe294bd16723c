// SPDX-License-Identifier: Apache-2.0
//
// Request and Response are HTTP messages as values. Clients, servers and all protocol versions use the same types. A
// handler takes a Request and returns a Response:
//
//   Task<http::Response> hello(http::Request request) { co_return http::text("hello " + request.param("name")); }
//
// To generate the body while it is being sent, supply a producer:
//
//   co_return http::Response::stream(200, headers, [rows](http::BodyWriter body) -> Task<> {
//     for (const Row& row : rows) co_await body.write(line_of(row));
//   });
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/http/body.h"
#include "skerry/http/head.h"
#include "skerry/http/internal/attachment.h"
#include "skerry/net/tls.h"

namespace skerry::http {

/// The values of a route's variables, percent-decoded, in the pattern's order.
using PathParameters = std::vector<std::pair<std::string, std::string>>;

/// Information shared by all requests on one connection.
struct ConnectionInfo {
  /// The client's and the server's address, such as "127.0.0.1:51234".
  std::string peer;
  std::string local;
  /// Null without TLS. `tls->peer` is the client's authenticated identity.
  std::shared_ptr<const net::TlsInfo> tls = nullptr;
};

struct Request : RequestHead {
  Body body = {};
  /// Set by the router that found the handler.
  PathParameters parameters = {};
  /// The pattern of the matched route, or empty. The text outlives the request.
  std::string_view route = {};
  /// Null unless a server received the request.
  std::shared_ptr<const ConnectionInfo> connection = nullptr;

  Request() = default;
  explicit Request(RequestHead head, Body content = {}) : RequestHead(std::move(head)), body(std::move(content)) {}

  /// Returns the value of a path variable, or an empty string if the route has no such variable.
  std::string param(std::string_view name) const;
  /// Returns the first decoded value of a query parameter, or nullopt if it is absent. Fails with INVALID_ARGUMENT if
  /// the query is malformed.
  Result<std::optional<std::string>> query_param(std::string_view name) const;
  /// Returns a cookie's value as a view into the headers, or nullopt if it is absent. To set a cookie, see
  /// skerry/http/cookie.h.
  std::optional<std::string_view> cookie(std::string_view name) const;

  /// Attaches a value for the inner middleware and the handler (skerry/http/provide.h). It is not sent anywhere.
  template <class T>
  void attach(T value) {
    auto newest = std::make_unique<internal::AttachmentOf<T>>(std::move(value));
    newest->older = std::move(attachments_);
    attachments_ = std::move(newest);
  }
  /// Returns the value of this type that was attached last, or null. The request owns it.
  template <class T>
  const T* attached() const {
    for (const internal::Attachment* one = attachments_.get(); one != nullptr; one = one->older.get()) {
      if (const auto* found = dynamic_cast<const internal::AttachmentOf<T>*>(one)) return &found->value;
    }
    return nullptr;
  }

  /// Used by routers: sets `route`, which the server also uses for the span name and metrics. Call it from the task
  /// that runs the server's handler.
  void set_route(std::string_view pattern) {
    route = pattern;
    if (observed_route_ != nullptr) *observed_route_ = pattern;
  }
  /// Used by the server: makes `set_route` also store the pattern in `*observed`.
  void observe_route(std::string* observed) { observed_route_ = observed; }

 private:
  std::string* observed_route_ = nullptr;
  std::unique_ptr<internal::Attachment> attachments_;
};

namespace internal {
class Upgrade;
}

/// Generates a response body while it is being sent. It is called once, and it and its captures live until its task
/// finishes, which ends the body. If it fails or panics, the response is aborted so that the client sees an error.
using BodyProducer = std::move_only_function<Task<>(BodyWriter)>;

struct Response : ResponseHead {
  Body body = {};
  /// Sent after the body, in addition to the body's own trailers. HTTP/1.1 requires a chunked body; see
  /// BodyWriter::set_trailers.
  Headers trailers = {};
  /// If set, the producer's output is sent instead of `body`.
  BodyProducer producer = nullptr;
  /// Delays the status and headers until the producer writes its first chunk or finishes; see BodyWriter::head.
  bool defer_head = false;
  /// For an endless producer: stops it and ends the body cleanly as soon as the server shuts down.
  bool ends_with_server = false;
  /// If set, the response is 101 and the connection switches to another protocol.
  std::shared_ptr<internal::Upgrade> upgrade = nullptr;

  Response() = default;
  explicit Response(int with_status, Body content = {}) : body(std::move(content)) { status = with_status; }
  explicit Response(ResponseHead head, Body content = {}) : ResponseHead(std::move(head)), body(std::move(content)) {}

  static Response stream(int status, Headers headers, BodyProducer producer);
};

/// Handles a server's requests. It is called concurrently on all workers, so it must be thread-safe. An error becomes
/// an error_response, and a panic becomes 500. The task is cancelled if the client disconnects, except for a write to a
/// Service. Take the request by value, as in any coroutine; it is moved directly into the parameter. In a Service, a
/// request with a method other than GET, HEAD or OPTIONS goes on after a disconnect for up to the drain timeout, unless
/// limit_time or a gRPC deadline cancels it earlier. The producer of a streamed response is always cancelled.
using Handler = std::function<Task<Response>(Request&&)>;

/// Create a response with the content type "text/plain; charset=utf-8" or "application/json".
Response text(std::string body, int status = 200);
Response json(std::string body, int status = 200);

/// Creates the standard error response, which the higher layers also use:
///
///   {"error":{"code":"NOT_FOUND","message":"no user u9","trace_id":"4bf92f3577b34da6a3ce929d0e0e4736"}}
///
/// The status comes from the error (skerry/http/http_error.h). The trace ID is that of the current span, or empty. Two
/// details are exposed, as in "details":{"reason":"OUT_OF_STOCK"}: "reason" lets programs distinguish errors with the
/// same code, and "field" locates the error in the request. Other details and the causes are omitted. If the error
/// names a limit, the hit is counted (skerry/http/limit.h). A retry_after becomes a Retry-After header.
///
/// If the error names several fields, "fields" lists them all. In the task of a request whose routes have a format of
/// their own (skerry/http/error_format.h), the response has that format instead.
Response error_response(const Error& error);

/// The responses for an unknown path (404) and for an unsupported method (405 with Allow).
Response not_found(const Request& request);
Response method_not_allowed(const Request& request, const std::vector<std::string>& allow);

}  // namespace skerry::http
