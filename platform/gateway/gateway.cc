// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/gateway.h"

#include <optional>
#include <string>
#include <utility>

#include "platform/gateway/forwarding/forwarded_head.h"
#include "platform/gateway/forwarding/forwarder.h"
#include "platform/gateway/openapi/api_document.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/telemetry/metrics.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/status.h"
#include "skerry/http/http_error.h"
#include "skerry/http/websocket.h"
#include "skerry/telemetry/span.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kTraceIdField = "x-trace-id";
constexpr std::string_view kOpenApiPath = "/openapi.json";
/// The timeout and size limit for fetching a service's OpenAPI document.
constexpr std::chrono::seconds kDescriptionTime{2};
constexpr std::size_t kMaxDescriptionBytes = std::size_t{4} << 20;

/// The value of a header, or empty if the header is missing or repeated.
std::string_view single(const http::Headers& headers, std::string_view name) {
  return headers.get_all(name).size() == 1 ? *headers.get(name) : std::string_view();
}

telemetry::SpanContext caller_of(const http::Headers& headers) {
  return telemetry::parse_trace_headers(single(headers, "traceparent"), single(headers, "tracestate"))
      .value_or(telemetry::SpanContext());
}

/// A CORS preflight is routed like the request that it announces.
std::string_view routed_method(const http::Request& request) {
  const std::optional<std::string_view> asked = request.headers.get("access-control-request-method");
  return request.method == "OPTIONS" && asked ? *asked : request.method;
}

/// Reports an error to a gRPC client, with HTTP status 200. A missing route is UNIMPLEMENTED, which is also how gRPC
/// interprets 404.
http::Response grpc_error_response(const Error& error) {
  const int status = http::status_of(error);
  const Code code = status == 404 || status == 405 ? Code::kUnimplemented : error.code();
  http::Response response(200);
  response.headers.add_validated("content-type", "application/grpc");
  response.trailers.add_validated("grpc-status", grpc::status_text(code));
  response.trailers.add_validated("grpc-message", grpc::encode_status_message(error.message()));
  return response;
}

}  // namespace

/// The state of one request, kept until its response is complete.
struct Gateway::Passage {
  Passage(Live<RouteTable>::Snapshot routes, telemetry::Gauge gauge) : table(std::move(routes)), in_flight(gauge) {
    in_flight.add(1);
  }
  ~Passage() { in_flight.subtract(1); }
  Passage(const Passage&) = delete;
  Passage& operator=(const Passage&) = delete;

  /// The HTTP server creates a span for every request except gRPC and its variants, which it leaves to the handler.
  void begin_grpc_span(const http::Headers& headers) {
    if (!headers.get("content-type").value_or("").starts_with("application/grpc")) return;
    grpc_span.emplace(
        telemetry::current(), telemetry::SpanName("gRPC"),
        telemetry::SpanOptions{.kind = telemetry::SpanKind::kServer, .parent = caller_of(headers), .new_trace = true});
  }

  const Live<RouteTable>::Snapshot table;
  telemetry::Gauge in_flight;
  std::string request_id;
  const Route* route = nullptr;
  bool is_grpc = false;
  std::optional<telemetry::Span> grpc_span;
};

Result<std::unique_ptr<Gateway>> Gateway::make(GatewayOptions options) {
  if (!options.resolver) return fail(Error::invalid_argument("GatewayOptions::resolver is required"));
  Result<RouteTable> table = RouteTable::make(std::move(options.routes));
  if (!table) return fail(std::move(table));
  return std::unique_ptr<Gateway>(new Gateway(std::move(options), *std::move(table), telemetry::current().metrics()));
}

Gateway::Gateway(GatewayOptions options, RouteTable table, telemetry::Metrics& metrics)
    : trust_forwarded_(options.trust_forwarded),
      trusted_proxies_(std::move(options.trusted_proxies)),
      openapi_(options.openapi),
      metrics_(std::make_unique<GatewayMetrics>(metrics)),
      table_(std::move(table)),
      forwarder_(std::make_unique<Forwarder>(options.limits, std::move(options.resolver), std::move(options.balancer),
                                             std::move(options.upstream_tls), *metrics_)),
      server_([this](http::Request request) { return handle(std::move(request)); }, options.server) {}

Gateway::~Gateway() = default;

Task<net::Address> Gateway::listen(net::Address address) { return server_.listen(address); }

Task<> Gateway::stop(std::chrono::nanoseconds limit) { return server_.stop(limit); }

Result<> Gateway::set_routes(std::vector<Route> routes) {
  Result<RouteTable> table = RouteTable::make(std::move(routes));
  if (!table) return fail(std::move(table));
  table_.set(*std::move(table));
  return {};
}

Task<http::Response> Gateway::handle(http::Request request) {
  auto passage = std::make_shared<Passage>(table_.get(), metrics_->in_flight());
  passage->request_id = request_id(request.headers);
  passage->is_grpc = is_grpc(request.headers);
  passage->begin_grpc_span(request.headers);
  Result<http::Response> answered = co_await answer(std::move(request), passage).result();
  http::Response response;
  if (answered) {
    response = std::move(*answered);
  } else if (passage->is_grpc) {
    response = grpc_error_response(answered.error());
  } else {
    response = http::error_response(answered.error());
  }
  if (!answered && passage->grpc_span) passage->grpc_span->fail(answered.error());
  // The id was checked, so it is a valid value.
  (void)response.headers.set(kRequestIdField, passage->request_id);
  const telemetry::SpanContext& span = telemetry::current_span();
  if (span.valid()) (void)response.headers.set(kTraceIdField, span.trace_id.to_hex());
  const int status = answered ? response.status : http::status_of(answered.error());
  metrics_->answered(passage->route != nullptr ? std::string_view(passage->route->path_prefix) : kNoRoute, status);
  co_return std::move(response);
}

Task<http::Response> Gateway::answer(http::Request request, std::shared_ptr<Passage> passage) {
  if (is_forwarding_loop(request.headers))
    co_await http::http_error(508, "forwarding loop detected; check for a route that points back to the gateway");
  const RouteTable::Match match = co_await passage->table->match_request(routed_method(request), request.path());
  if (match.outcome == RouteTable::Outcome::kNotFound) {
    if (openapi_ && routing_key(request.path()) == kOpenApiPath && request.method == "GET") {
      request.set_route(kOpenApiPath);
      co_return co_await describe(std::string(request.headers.get("via").value_or("")), std::move(passage));
    }
    co_await http::http_error(404, "no route for {} {}", request.method, request.path());
  }
  if (match.outcome == RouteTable::Outcome::kMethodNotAllowed) {
    if (passage->is_grpc) co_await http::http_error(405, "method {} is not allowed for this route", request.method);
    co_return http::method_not_allowed(request, match.allow);
  }
  passage->route = match.route;
  request.set_route(match.route->path_prefix);
  if (passage->grpc_span) passage->grpc_span->rename("POST " + match.route->path_prefix);
  const bool is_websocket = http::asks_for_websocket(request);
  Forwarding forwarding{
      .head = forwarded_request(request, *match.route,
                                {.request_id = passage->request_id,
                                 .trust_forwarded = trust_forwarded_,
                                 .trusted_proxies = trusted_proxies_.empty() ? nullptr : &trusted_proxies_}),
      .body = std::move(request.body),
      .is_grpc = passage->is_grpc,
      .is_websocket = is_websocket,
      .route = match.route,
      .keep = passage};
  http::Response response = co_await forwarder_->forward(std::move(forwarding));
  http::ResponseHead& head = response;
  head = returned_response(std::move(head), passage->request_id);
  rewrite_location(head.headers, *match.route);
  co_return std::move(response);
}

Task<http::Response> Gateway::describe(std::string via, std::shared_ptr<Passage> passage) {
  ApiDocument document(*passage->table);
  for (const Route* route : passage->table->services()) {
    http::Request question({.method = "GET", .target = std::string(kOpenApiPath)});
    // Keeps loop detection working for these requests.
    if (!via.empty()) (void)question.headers.set("via", via);
    Forwarding forwarding{.head = forwarded_request(question, *route, {.request_id = passage->request_id}),
                          .body = {},
                          .route = route,
                          .keep = passage};
    const Result<std::string> text =
        co_await with_timeout(kDescriptionTime, read_description(std::move(forwarding))).result();
    if (!text || !document.add(route->service, *text)) document.miss(route->service);
  }
  co_return http::json(std::move(document).text());
}

Task<std::string> Gateway::read_description(Forwarding forwarding) {
  http::Response response = co_await forwarder_->forward(std::move(forwarding));
  if (response.status != 200) co_await Error::not_found("the service has no OpenAPI document");
  co_return co_await response.body.read_all(kMaxDescriptionBytes);
}

}  // namespace skerry::platform::gateway
