// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/forwarding/forwarder.h"

#include <charconv>
#include <utility>

#include "platform/gateway/forwarding/request_pump.h"
#include "platform/gateway/forwarding/upstream_body.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/grpc/timeout.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_span.h"
#include "skerry/http/tunnel.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

/// Upstream failures are all counted, but logged no more often than this.
constexpr std::chrono::seconds kFailureLogInterval{1};

/// A longer grpc-timeout is treated as no timeout.
constexpr std::chrono::hours kMaxGrpcTimeout{24 * 365};

/// Safe methods (RFC 9110 section 9.2.1) have no side effects, so such a request may be sent twice.
bool is_safe(std::string_view method) { return method == "GET" || method == "HEAD" || method == "OPTIONS"; }

std::optional<std::uint64_t> content_length(const http::Headers& headers) {
  const std::optional<std::string_view> text = headers.get("content-length");
  std::uint64_t length = 0;
  if (!text || std::from_chars(text->data(), text->data() + text->size(), length).ec != std::errc()) {
    return std::nullopt;
  }
  return length;
}

std::string_view server_address(const Forwarding& forwarding) {
  return forwarding.route->url.empty() ? forwarding.route->service : forwarding.head.authority;
}

bool is_tls_refusal(const Error& error) {
  return error.code() == Code::kUnauthenticated || (error.cause() != nullptr && is_tls_refusal(*error.cause()));
}

/// The error for the client. Addresses and similar details stay in the cause, which the client does not see.
Error failure_to_answer(Error error, const Forwarding& forwarding) {
  const Route& route = *forwarding.route;
  const std::string service = route.url.empty() ? route.service : "the upstream of " + route.path_prefix;
  if (is_tls_refusal(error)) {
    return Error::unavailable("{} is not available: the TLS handshake failed; check the certificates", service)
        .caused_by(std::move(error));
  }
  switch (error.code()) {
    case Code::kDeadlineExceeded:
      return Error::deadline_exceeded("{} did not respond before the timeout", service).caused_by(std::move(error));
    case Code::kUnavailable:
    case Code::kNotFound:
      return Error::unavailable("{} is not available", service).caused_by(std::move(error));
    case Code::kInvalidArgument:
      return error;
    default:
      break;
  }
  // gRPC has a code for each way to reset a stream; HTTP has one status.
  if (forwarding.is_grpc) return Error(error.code(), service + " ended the call").caused_by(std::move(error));
  if (http::is_retry_safe(error)) {
    return Error::unavailable("{} is not accepting more requests", service).caused_by(std::move(error));
  }
  return http::http_error(502, "{} closed the stream before completing the response", service)
      .caused_by(std::move(error));
}

Task<http::Exchange> open_in_time(http::Client* client, http::RequestHead head, bool end,
                                  std::optional<std::chrono::nanoseconds> time) {
  if (!time) return client->open(std::move(head), end);
  return with_timeout(*time, client->open(std::move(head), end));
}

}  // namespace

/// A request that is waiting for its response. The destructor cancels the exchange unless it was moved out.
struct Forwarder::Passage {
  Passage() = default;
  ~Passage() { drop(); }
  Passage(const Passage&) = delete;
  Passage& operator=(const Passage&) = delete;

  void drop() {
    if (pump) pump->stop();
    if (exchange) exchange->cancel();
  }
  /// Prefers the pump's error: a client-side failure or a timeout.
  Error failure(Error otherwise) const {
    if (pump && pump->failure()) return *pump->failure();
    return otherwise;
  }

  std::shared_ptr<http::Exchange> exchange;
  /// For a streamed body.
  std::shared_ptr<RequestPump> pump;
  std::optional<std::chrono::nanoseconds> time_to_open;
  /// For a fully buffered body.
  std::string bytes;
  http::Headers trailers;
};

Forwarder::Forwarder(ForwarderLimits limits, std::shared_ptr<http::Resolver> resolver,
                     std::shared_ptr<http::Balancer> balancer, std::shared_ptr<net::TlsClient> tls,
                     const GatewayMetrics& metrics)
    : limits_(limits),
      scheme_(tls ? "https" : "http"),
      metrics_(metrics),
      clients_(limits, std::move(resolver), std::move(balancer), std::move(tls)) {}

Forwarder::Time Forwarder::time_for(const Forwarding& forwarding) const {
  const Time configured = forwarding.route->deadline;
  if (!forwarding.is_grpc) return configured.value_or(limits_.deadline);
  const std::optional<std::string_view> field = forwarding.head.headers.get("grpc-timeout");
  const Time asked = field ? grpc::parse_timeout(*field) : std::nullopt;
  if (!asked || *asked > kMaxGrpcTimeout) return configured;
  return configured ? std::min(*configured, *asked) : *asked;
}

Task<http::Response> Forwarder::forward(Forwarding forwarding) {
  if (forwarding.is_grpc && !forwarding.route->url.empty() && forwarding.route->protocol == http::Protocol::kHttp1) {
    co_return Error::failed_precondition("gRPC needs HTTP/2: add `protocol: http2` to the gateway's route {}",
                                         forwarding.route->path_prefix);
  }
  const auto start = steady_now();
  const std::string& service = forwarding.route->upstream();
  const Time time = time_for(forwarding);
  if (forwarding.route->url.empty()) forwarding.head.scheme = scheme_;
  Task<http::Response> sending = forwarding.is_websocket ? open_tunnel(&forwarding) : send(&forwarding, time);
  // For a streamed body, the pump enforces the timeout.
  if (time && forwarding.body.is_complete()) sending = with_timeout(*time, std::move(sending));
  Result<http::Response> response = co_await std::move(sending).result();
  if (response) {
    metrics_.upstream_answered(service, steady_now() - start);
    co_return std::move(*response);
  }
  metrics_.upstream_failed(service, code_name(response.error().code()));
  if (!response.error().detail(http::kStatusDetail).empty()) co_return std::move(response).error();
  log_failure(*forwarding.route, response.error());
  co_return failure_to_answer(std::move(response).error(), forwarding);
}

void Forwarder::log_failure(const Route& route, const Error& error) {
  const auto now = steady_now();
  auto due = next_failure_log_.load();
  if (now < due || !next_failure_log_.compare_exchange_strong(due, now + kFailureLogInterval)) return;
  log::warning("upstream request failed", {{"route", route.path_prefix},
                                           {"upstream", route.upstream()},
                                           {"protocol", route.protocol == http::Protocol::kHttp1 ? "http1" : "http2"},
                                           {"error", error.to_string()}});
}

Task<http::Response> Forwarder::send(Forwarding* forwarding, Time time) {
  Passage passage;
  http::Body& body = forwarding->body;
  if (body.is_complete()) {
    passage.bytes = body.take_bytes();
    passage.trailers = body.take_trailers();
    const std::size_t size = passage.bytes.size();
    if (size > 0) (void)forwarding->head.headers.set("content-length", std::to_string(size));
  } else {
    if (forwarding->is_grpc) body.lift_limits();
    passage.time_to_open = time;
    passage.pump = std::make_shared<RequestPump>(std::move(body), time);
  }
  for (std::size_t attempts = 1;; ++attempts) {
    Result<http::ResponseHead> head = co_await attempt(forwarding, &passage).result();
    if (head) co_return respond(forwarding, std::move(*head), &passage);
    const bool client_failed = passage.pump && passage.pump->failure();
    const bool begun = passage.pump && passage.pump->begun();
    const bool harmless = http::is_retry_safe(head.error()) ||
                          (head.error().code() == Code::kUnavailable && is_safe(forwarding->head.method));
    // If there is no exchange, the HTTP client has already tried other instances.
    if (!passage.exchange || client_failed || begun || !harmless || attempts >= limits_.max_attempts) {
      co_return passage.failure(std::move(head).error());
    }
    metrics_.retried(forwarding->route->upstream());
  }
}

Task<http::Response> Forwarder::open_tunnel(Forwarding* forwarding) {
  http::internal::ClientSpan span(forwarding->head, server_address(*forwarding));
  const http::ClientOptions& client = clients_.for_route(*forwarding->route).options();
  Result<http::Response> response =
      co_await http::open_tunnel(forwarding->head, {.resolver = client.resolver,
                                                    .tls = client.tls,
                                                    .connect_timeout = limits_.connect_timeout,
                                                    .max_silence = limits_.max_response_silence,
                                                    .keep = forwarding->keep})
          .result();
  span.finish(response ? nullptr : &response.error(), response ? response->status : 0);
  co_return co_await std::move(response);
}

Task<http::ResponseHead> Forwarder::attempt(Forwarding* forwarding, Passage* passage) {
  http::internal::ClientSpan span(forwarding->head, server_address(*forwarding));
  Result<http::ResponseHead> head = co_await exchange_heads(forwarding, passage).result();
  span.finish(head ? nullptr : &head.error(), head ? head->status : 0);
  co_return co_await std::move(head);
}

Task<http::ResponseHead> Forwarder::exchange_heads(Forwarding* forwarding, Passage* passage) {
  passage->exchange = nullptr;
  if (passage->pump) passage->pump->forget_exchange();
  const bool empty = !passage->pump && passage->bytes.empty() && passage->trailers.empty();
  http::Exchange opened =
      co_await open_in_time(&clients_.for_route(*forwarding->route), forwarding->head, empty, passage->time_to_open);
  passage->exchange = std::make_shared<http::Exchange>(std::move(opened));
  const std::shared_ptr<http::Exchange> exchange = passage->exchange;
  if (passage->pump) {
    passage->pump->send_to(exchange);
  } else if (!empty) {
    if (!passage->bytes.empty()) co_await exchange->write(passage->bytes);
    co_await exchange->finish(passage->trailers);
  }
  http::ResponseHead head = co_await exchange->head();
  if (passage->pump) passage->pump->answered();
  co_return std::move(head);
}

http::Response Forwarder::respond(Forwarding* forwarding, http::ResponseHead head, Passage* passage) const {
  http::Response response(std::move(head));
  // An event stream would delay shutdown, and its client reconnects automatically.
  response.ends_with_server = response.headers.get("content-type").value_or("").starts_with("text/event-stream");
  const std::optional<std::uint64_t> size = content_length(response.headers);
  UpstreamBody::Parts parts{.pump = std::move(passage->pump), .keep = forwarding->keep};
  if (!forwarding->is_grpc) parts.max_silence = limits_.max_response_silence;
  if (parts.pump) {
    parts.exchange = std::move(passage->exchange);
  } else {
    parts.rest = std::move(*std::exchange(passage->exchange, nullptr)).into_body();
  }
  if (forwarding->head.method == "HEAD") {
    response.body = http::Body(std::make_unique<NoBody>(), size);
  } else if (parts.rest && parts.rest->is_complete()) {
    response.trailers = parts.rest->take_trailers();
    response.body = http::Body(parts.rest->take_bytes());
  } else {
    response.body = http::Body(std::make_unique<UpstreamBody>(std::move(parts)), size);
  }
  return response;
}

}  // namespace skerry::platform::gateway
