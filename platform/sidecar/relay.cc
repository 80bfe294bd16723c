// SPDX-License-Identifier: Apache-2.0
#include "platform/sidecar/relay.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "platform/sidecar/caller_headers.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/grpc/content_type.h"
#include "skerry/grpc/internal/limited_messages.h"
#include "skerry/grpc/status.h"
#include "skerry/grpc/timeout.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/server.h"
#include "skerry/http/tunnel.h"
#include "skerry/http/websocket.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {
namespace {

// A body up to this size is read first, so that the request can be retried and leaves in one write.
constexpr std::size_t kMaxBufferedBodyBytes = 64 * 1024;
// Streams keep their connection after they have stopped counting as a waiting request.
constexpr std::size_t kMaxRelayConnections = 10'000;
constexpr std::size_t kMaxUnreachedPeers = 16;
constexpr std::string_view kOtherPeers = "_OTHER";
constexpr std::chrono::hours kMaxRelayedGrpcTimeout{24 * 365};

/// The body of a response to HEAD, which has a size and no bytes.
class HeadBody final : public http::BodyReader {
 public:
  Task<std::optional<std::string>> read() override { co_return std::nullopt; }
  http::Headers& trailers() override { return trailers_; }

 private:
  http::Headers trailers_;
};

std::optional<std::uint64_t> header_number(const http::Headers& headers, std::string_view name) {
  const std::string_view text = headers.get(name).value_or("");
  std::uint64_t number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc()) return std::nullopt;
  return number;
}

http::ClientOptions relay_client_options(http::ClientOptions options, http::Protocol protocol) {
  options.protocol = protocol;
  options.redirects.max = 0;
  options.max_connections_per_endpoint = kMaxRelayConnections;
  // A gRPC call brings its own deadline, and a stream may be silent for long.
  if (protocol == http::Protocol::kHttp2) options.first_byte_timeout = {};
  return options;
}

void prepare_relayed_request(http::Request& request, bool is_grpc) {
  http::Headers& headers = request.headers;
  http::remove_hop_by_hop(headers);
  for (const std::string_view name : {"expect", "proxy-authorization", "http2-settings"}) headers.remove(name);
  if (!is_grpc) headers.remove("te");
  // HTTP/2 may split the cookies, which HTTP/1.1 does not allow.
  if (const auto cookies = headers.get_all("cookie"); cookies.size() > 1) {
    (void)headers.set("cookie", fmt::format("{}", fmt::join(cookies, "; ")));
  }
}

void prepare_relayed_response(http::Response& response, bool is_head) {
  http::remove_hop_by_hop(response.headers);
  if (is_head) {
    response.body = http::Body(std::make_unique<HeadBody>(), header_number(response.headers, "content-length"));
  } else if (response.headers.contains("grpc-status")) {
    // A "Trailers-Only" response must remain one header block.
    response.body = {};
  } else if (response.body.is_complete()) {
    response.trailers = response.body.take_trailers();
  } else {
    // An event stream would delay shutdown, and its client reconnects.
    response.ends_with_server = response.headers.get("content-type").value_or("").starts_with("text/event-stream");
  }
}

http::Response grpc_error_response(const Error& error) {
  http::Response response(200);
  response.headers.add_validated("content-type", "application/grpc");
  response.headers.add_validated("grpc-status", grpc::status_text(error.code()));
  (void)response.headers.add("grpc-message", grpc::encode_status_message(error.message()));
  return response;
}

telemetry::SpanContext grpc_parent(const http::Headers& headers) {
  return telemetry::parse_trace_headers(headers.get("traceparent").value_or(""), headers.get("tracestate").value_or(""))
      .value_or(telemetry::SpanContext());
}

}  // namespace

bool is_grpc_request(const http::RequestHead& request) {
  return grpc::parse_content_type(request.headers.get("content-type").value_or("")).protocol == grpc::Protocol::kGrpc;
}

int outcome_status(const Result<http::Response>& response) {
  if (!response) return http::status_of(response.error());
  const std::uint64_t code = header_number(response->headers, "grpc-status").value_or(0);
  return code == 0 ? response->status : http_status(code_from_number(static_cast<int>(code)));
}

Relay::Relay(http::ClientOptions options, telemetry::Telemetry& telemetry, telemetry::SpanKind kind)
    : kind_(kind),
      durations_(telemetry.metrics().histograms("skerry_sidecar_request_duration_seconds",
                                                "Time until the response to a relayed request starts",
                                                {"direction", "peer", "status"})),
      http1_(relay_client_options(options, http::Protocol::kHttp1)),
      http2_(relay_client_options(std::move(options), http::Protocol::kHttp2)) {}

// A program may call any number of names that do not exist, which must not use up the series of those that do.
bool Relay::has_own_series(const std::string& peer, bool has_answered) {
  const std::lock_guard lock(mutex_);
  if (labelled_peers_.contains(peer)) return true;
  if (labelled_peers_.size() >= telemetry::kMaxSeriesPerMetric) return false;
  if (!has_answered) {
    if (unreached_peers_ == kMaxUnreachedPeers) return false;
    ++unreached_peers_;
  }
  labelled_peers_.insert(peer);
  return true;
}

Task<http::Response> Relay::observe(http::Request request, std::string peer, Forward forward) {
  const bool is_grpc = is_grpc_request(request);
  const bool is_incoming = kind_ == telemetry::SpanKind::kServer;
  const auto start = steady_now();
  // The HTTP server and client make the spans of other requests.
  std::optional<telemetry::Span> span;
  if (is_grpc) {
    const std::string method(request.path().substr(1));
    span.emplace(telemetry::current(), method,
                 telemetry::SpanOptions{.kind = kind_, .parent = grpc_parent(request.headers), .new_trace = true});
    span->set("rpc.system.name", "grpc");
    span->set("rpc.method", method);
  }
  Result<http::Response> response = co_await forward(std::move(request)).result();
  const int status = outcome_status(response);
  if (!is_incoming && !has_own_series(peer, response.has_value())) peer = kOtherPeers;
  durations_.with({is_incoming ? "in" : "out", peer, std::to_string(status)}).observe(steady_now() - start);
  if (span && status >= (is_incoming ? 500 : 400)) {
    span->fail(std::to_string(status), response ? response->headers.get("grpc-message").value_or("")
                                                : std::string_view(response.error().message()));
  }
  if (!response && is_grpc) co_return grpc_error_response(http::internal::error_for_client(response.error()));
  co_return co_await std::move(response);
}

Task<http::Response> Relay::send(http::Request request, std::optional<net::HostPort> endpoint) {
  const bool is_grpc = is_grpc_request(request);
  const bool is_head = request.method == "HEAD";
  const bool is_websocket = http::asks_for_websocket(request);
  prepare_relayed_request(request, is_grpc);
  // Only here, so that the caller cannot remove the header by listing it in Connection.
  if (kind_ == telemetry::SpanKind::kServer) name_caller(request);
  if (is_websocket) {
    http::RequestHead& head = request;
    co_return co_await open_websocket(std::move(head), std::move(endpoint));
  }
  if (is_grpc && request.method == "POST") {
    if (!request.body.is_complete()) {
      request.body = grpc::internal::limit_each_message(std::move(request.body), http::ServerOptions().max_body_bytes);
    }
  } else if (!request.body.is_complete() && request.body.size() && *request.body.size() <= kMaxBufferedBodyBytes) {
    std::string bytes = co_await request.body.read_all(kMaxBufferedBodyBytes);
    request.body = http::Body(std::move(bytes));
  }
  const auto deadline = is_grpc ? grpc::parse_timeout(request.headers.get("grpc-timeout").value_or("")) : std::nullopt;
  http::Client& client = is_grpc ? http2_ : http1_;
  Task<http::Response> sending =
      endpoint ? client.send(std::move(request), *std::move(endpoint)) : client.send(std::move(request));
  if (deadline && *deadline < kMaxRelayedGrpcTimeout) sending = with_timeout(*deadline, std::move(sending));
  http::Response response = co_await std::move(sending);
  prepare_relayed_response(response, is_head);
  co_return std::move(response);
}

Task<http::Response> Relay::open_websocket(http::RequestHead head, std::optional<net::HostPort> endpoint) {
  const http::ClientOptions& options = http1_.options();
  head.headers.add_validated("upgrade", "websocket");
  http::TunnelOptions tunnel{.resolver = options.resolver, .tls = options.tls, .endpoint = std::move(endpoint)};
  Task<http::Response> opening = http::open_tunnel(std::move(head), std::move(tunnel));
  if (options.first_byte_timeout.count() == 0) return opening;
  return with_timeout(options.first_byte_timeout, std::move(opening));
}

}  // namespace skerry::platform
