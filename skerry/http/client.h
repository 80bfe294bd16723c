// SPDX-License-Identifier: Apache-2.0
//
// An HTTP/1.1 and HTTP/2 client that sends requests over pooled connections to the endpoints from a resolver. Its
// errors tell you whether the request may have been processed: is_retry_safe(error) (skerry/http/http_error.h) is true
// if the request was never sent or the server declined to process it (GOAWAY or a refused stream). send() retries such
// requests automatically, up to `max_attempts`.
//
//   http::Client client;
//   http::Response response = co_await with_timeout(200ms, client.get("http://127.0.0.1:8080/users/u1"));
//   std::string body = co_await response.body.read_all(1 << 20);
//
// One client can serve the whole process. It keeps separate connections on each worker, so requests never cross
// workers. The calling task's deadline and cancellation apply: when the task ends, the request is also cancelled on the
// server, by RST_STREAM or by closing the connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/http/client_options.h"
#include "skerry/http/message.h"

namespace skerry::http {

namespace internal {
class ClientExchange;
class ClientImpl;
}  // namespace internal

/// The maximum number of authorities, and of endpoints, that a client tracks per worker. Beyond that, idle ones are
/// evicted.
inline constexpr std::size_t kMaxClientTargets = 10'000;

/// Diagnostics for a client's connections from one worker to one endpoint.
struct ClientEndpoint {
  std::string address;
  std::size_t worker = 0;
  std::size_t connections = 0;
  std::uint32_t in_flight = 0;
  /// The number of requests waiting for a connection.
  std::size_t waiting = 0;
  /// Why the endpoint is unreachable. Empty if it is reachable.
  std::string failure;
};

/// One full-duplex request and response. Movable. Use it only on the worker that opened it; one task may write while
/// another reads. Destroying it before both messages are complete cancels the request.
class [[nodiscard]] Exchange {
 public:
  explicit Exchange(std::shared_ptr<internal::ClientExchange> exchange);
  Exchange(Exchange&&) noexcept;
  Exchange& operator=(Exchange&&) noexcept;
  ~Exchange();

  /// Sends a chunk of the request body. Waits under backpressure (flow control or a full socket), but not for delivery.
  /// Fails if the exchange has failed. If the server responded without needing the body, the rest is silently
  /// discarded.
  Task<> write(std::string chunk);
  /// Ends the request. HTTP/1.1 sends only the trailers announced in the request's Trailer header.
  Task<> finish(Headers trailers = {});
  /// Waits for the response status and headers. Call it only once. Fails with UNAVAILABLE if the connection fails
  /// first.
  Task<ResponseHead> head();
  /// Returns the next non-empty chunk of the response body, or nullopt at the end. Call head() first.
  Task<std::optional<std::string>> read();
  /// The response trailers, which are complete once read() has returned nullopt.
  const Headers& trailers() const;
  /// Cancels the request. Pending operations fail with CANCELLED.
  void cancel();

  /// Returns the rest of the response as a Body, which takes over the exchange. Call head() first.
  Body into_body() &&;

 private:
  std::shared_ptr<internal::ClientExchange> exchange_;
};

/// Builds a request for Client::send(): `request_to("DELETE", "http://library/books/1")`. Fails with INVALID_ARGUMENT
/// unless `uri` is an absolute URI. That error is the server's fault, and does not quote the URI.
Result<Request> request_to(std::string method, std::string_view uri, Body body = {});

class Client {
 public:
  explicit Client(ClientOptions options = {});
  /// Closes each connection once no request uses it. Destroy the client inside a task or after the runtime has ended.
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  /// The client's options, with defaults filled in for null members.
  const ClientOptions& options() const;

  /// Sends a request and waits for the response headers. The body is streamed unless it arrived with the headers. The
  /// request's `authority` is required and selects the server (see Resolver). The scheme "https" uses TLS and verifies
  /// the certificate against the authority's host. Redirects are followed (see RedirectPolicy), and any final status
  /// counts as success.
  ///
  /// Fails with INVALID_ARGUMENT if the request is invalid, UNAVAILABLE if no endpoint is reachable or the connection
  /// fails, DEADLINE_EXCEEDED if a timeout in the options expires, and FAILED_PRECONDITION if a redirect cannot be
  /// followed.
  Task<Response> send(Request request);
  /// Like send(), but to `endpoint` regardless of the authority, for callers that pick their own. Does not follow
  /// redirects.
  Task<Response> send(Request request, net::HostPort endpoint);
  /// Sends a GET request to an absolute URI. For JSON, see skerry/http/json_client.h.
  Task<Response> get(std::string uri);
  /// Sends a POST request to an absolute URI.
  Task<Response> post(std::string uri, Body body, std::string content_type);

  /// Starts a request whose body you can write while reading the response. Pass `end` if there is no body. Tries
  /// endpoints until one accepts the request, up to `max_attempts`; the exchange reports any later failure. An exchange
  /// does not follow redirects, and only the connection-level limits in the options apply to it.
  Task<Exchange> open(RequestHead head, bool end = false);
  /// Like open(), but to `endpoint`.
  Task<Exchange> open(RequestHead head, bool end, net::HostPort endpoint);

  /// Returns the client's current endpoints on all workers.
  Task<std::vector<ClientEndpoint>> endpoints();

 private:
  std::shared_ptr<internal::ClientImpl> impl_;
};

}  // namespace skerry::http
