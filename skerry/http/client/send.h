// SPDX-License-Identifier: Apache-2.0
//
// The steps of Client::send() on top of the pool. send_once() makes one request and retries only what no server has
// processed. Optional features, such as redirects and the total timeout, wrap it and cost nothing when disabled.
#pragma once

#include <memory>
#include <optional>

#include "skerry/http/client/exchange.h"
#include "skerry/http/client/pool.h"
#include "skerry/http/message.h"

namespace skerry::http::internal {

/// Where the requests of one call go.
struct ClientCall {
  std::shared_ptr<ClientPool> pool;
  /// Set by callers that choose the endpoint themselves.
  std::optional<net::HostPort> endpoint = std::nullopt;
  /// Whether to follow redirects. Off if the caller chose an endpoint.
  bool follows = !endpoint;

  const ClientOptions& options() const { return pool->options(); }
  /// See ClientPool::start.
  Task<std::shared_ptr<ClientExchange>> start(const RequestHead* head, bool end) const;
};

/// Implements Client::send.
Task<Response> send(ClientCall call, Request request);

/// Sends the request, resends it if no server processed it, and follows redirects if enabled.
Task<Response> send_once(ClientCall call, Request request);

/// Calls `send_with_retries` if a retry policy is set, otherwise `send_once`.
Task<Response> send_by_policy(ClientCall call, Request request);

/// Returns the rest of the response as a body that keeps the exchange alive.
Body body_of(std::shared_ptr<ClientExchange> exchange, const Headers& headers);

/// The error for an abandoned request.
Error abandoned();

/// The final error of a request whose earlier attempt may have reached a server. Never retry-safe, regardless of how
/// the last attempt failed.
Error after_attempt(Error error);

/// Copies a request with a fully buffered body.
Request copy_of(const Request& request);

/// Whether the method is idempotent (RFC 9110 section 9.2.2).
bool is_idempotent(std::string_view method);

// redirect.cc

/// Whether the response is a redirect.
bool is_redirect(const ResponseHead& response);
/// Follows the redirect chain within the client's RedirectPolicy. `has_body`: the request still holds its original
/// body.
Task<Response> follow_redirects(ClientCall call, Request request, bool has_body, Response response);

// decoding.cc

/// Adds Accept-Encoding unless the caller set it. Returns whether it was added.
bool ask_for_compression(RequestHead& request);
/// Decompresses the body if needed, and updates the headers to describe an uncompressed body.
void restore_compressed(Response& response, std::uint64_t bytes_max);

// deadline.cc

/// Waits up to `first_byte_timeout` for the response head.
Task<ResponseHead> head_in_time(std::shared_ptr<ClientExchange> exchange, std::string authority,
                                std::chrono::milliseconds first_byte_timeout);
/// Sends the request under `total_timeout`, which also covers the response body.
Task<Response> send_in_time(ClientCall call, Request request);

// retry.cc

/// Retries `send_once` according to `ClientOptions::retry`.
Task<Response> send_with_retries(ClientCall call, Request request);

}  // namespace skerry::http::internal
