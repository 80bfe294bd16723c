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
  /// Set by callers that choose by themselves.
  std::optional<net::HostPort> endpoint = std::nullopt;
  /// Whether redirects are followed: not to where the caller has chosen an endpoint.
  bool follows = !endpoint;

  const ClientOptions& options() const { return pool->options(); }
  /// See ClientPool::start.
  Task<std::shared_ptr<ClientExchange>> start(const RequestHead* head, bool end) const;
};

/// All that Client::send promises.
Task<Response> send(ClientCall call, Request request);

/// Sends the request, again where no server has looked at it, and follows redirects if the call does.
Task<Response> send_once(ClientCall call, Request request);

/// `send_with_retries` if the options have a policy for that, else `send_once`.
Task<Response> send_by_policy(ClientCall call, Request request);

/// What is left of the response as a body, in which the exchange lives on.
Body body_of(std::shared_ptr<ClientExchange> exchange, const Headers& headers);

/// The error of a request that was given up.
Error abandoned();

/// The last error of a request that an earlier attempt may have brought to a server: not safe to repeat, whatever
/// became of the last attempt.
Error after_attempt(Error error);

/// A copy of a request whose body is all here.
Request copy_of(const Request& request);

/// Whether a request of this method may be sent twice to the effect of once (RFC 9110 section 9.2.2).
bool is_idempotent(std::string_view method);

// client_redirect.cc

/// Whether the response sends the request on to somewhere else.
bool is_redirect(const ResponseHead& response);
/// Goes where the response says, and on from there, within the client's RedirectPolicy. `has_body`: the request still
/// has the body that it was sent with.
Task<Response> follow_redirects(ClientCall call, Request request, bool has_body, Response response);

// client_decoding.cc

/// Asks for a compressed answer if the caller has not said what it takes; gives whether it did.
bool ask_for_compression(RequestHead& request);
/// Restores the body if it is compressed. The headers then tell of a body that was sent as it is.
void restore_compressed(Response& response, std::uint64_t bytes_max);

// client_deadline.cc

/// Waits for the response's head, for `first_byte_timeout` from now.
Task<ResponseHead> head_in_time(std::shared_ptr<ClientExchange> exchange, std::string authority,
                                std::chrono::milliseconds first_byte_timeout);
/// What `send` does but for the limit, within `total_timeout`, which the response's body keeps to as well.
Task<Response> send_in_time(ClientCall call, Request request);

// client_retry.cc

/// `send_once`, again and again by the policy of `ClientOptions::retry`.
Task<Response> send_with_retries(ClientCall call, Request request);

}  // namespace skerry::http::internal
