// SPDX-License-Identifier: Apache-2.0
//
// RequestContext is what the stages know about one request. It lives until the response is returned, or until a
// streamed body or a tunnel ends: whoever creates such a stream holds shared_from_this(). Not thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/gateway/route.h"
#include "skerry/http/message.h"

namespace skerry::auth {
struct Identity;
}

namespace skerry::platform::gateway {

struct RequestContext : std::enable_shared_from_this<RequestContext> {
  using HeaderEdit = std::function<void(const RequestContext&, http::Headers&)>;

  /// Owns the route and the stages that the request started with.
  std::shared_ptr<const void> configuration;
  /// Stages change it in place. Forwarding takes the body and leaves the rest. `request.param()` has the path
  /// parameters.
  http::Request request;
  /// Null if no route matches, which only gateway-wide stages see. After a split, it names the chosen upstream.
  const Route* route = nullptr;
  /// The client's IP address without a port, as reported by trusted proxies.
  std::string client_address;
  std::string request_id;
  /// The name of the listener that accepted the request. Valid until the response is returned.
  std::string_view listener;
  /// Null for an anonymous caller.
  std::shared_ptr<const skerry::auth::Identity> identity;
  /// The target before a rewrite; otherwise empty.
  std::string original_target;
  /// Requests with the same key stay together; see `sticky`. May be empty.
  std::string sticky_key;
  /// The last error that error_response() converted, and its HTTP status or 0. A gRPC error is sent with status 200.
  std::optional<Error> last_error;
  int error_status = 0;
  bool is_grpc = false;
  /// The content type for the gateway's own errors, if the route converts this gRPC-Web call. A literal.
  std::string_view grpc_web_type;
  /// The client's Upgrade header, unless it asks for a WebSocket, and whether the route passes it on.
  std::string upgrade;
  bool passes_upgrade = false;
  /// Whether the peer's X-Forwarded-* headers are trusted.
  bool from_trusted_proxy = false;
  /// Applied in order to the upstream's headers, after the gateway has written its own forwarding headers.
  std::vector<HeaderEdit> header_edits;
  /// Released with the context, while the members above are still valid.
  std::vector<std::shared_ptr<const void>> kept;

  /// Whether errors are sent as grpc-status.
  bool expects_grpc_status() const { return is_grpc || !grpc_web_type.empty(); }
  /// Keeps a permit or the like until the response body ends.
  void keep(std::shared_ptr<const void> object) { kept.push_back(std::move(object)); }
  /// The target as the client sent it.
  std::string_view client_target() const { return original_target.empty() ? request.target : original_target; }
  /// The scheme that the client used, "http" or "https", as reported by trusted proxies.
  std::string_view client_scheme() const;
  /// The first value of a header that a setting names, in any spelling. "host" is the request's authority.
  std::optional<std::string_view> header(std::string_view name) const;
  /// The standard error response, or grpc-status for a gRPC call.
  http::Response error_response(const Error& error);
  /// A copy without the body and the kept objects, for a request that the gateway sends in the background.
  std::shared_ptr<RequestContext> fork() const;
};

}  // namespace skerry::platform::gateway
