// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/chain/chain.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "platform/gateway/chain/arrival.h"
#include "platform/gateway/forwarding/forwarded_head.h"
#include "platform/gateway/headers/forwarding_headers.h"
#include "platform/gateway/openapi/openapi_stage.h"
#include "platform/gateway/routing/upstream.h"
#include "platform/gateway/stage/features.h"
#include "platform/gateway/tcp/tcp_routes.h"
#include "platform/gateway/tls/tls_hosts.h"
#include "skerry/http/http_error.h"
#include "skerry/telemetry/span.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {
namespace {

/// The context of a client's request, with what only the chain uses.
struct ClientRequest final : RequestContext {
  explicit ClientRequest(telemetry::Gauge gauge) : in_flight(gauge) { in_flight.add(1); }
  ~ClientRequest() { in_flight.subtract(1); }
  ClientRequest(const ClientRequest&) = delete;
  ClientRequest& operator=(const ClientRequest&) = delete;

  /// The HTTP server creates a span for every request except gRPC and its variants, which it leaves to the handler.
  void begin_grpc_span() {
    const http::Headers& headers = request.headers;
    if (!headers.get("content-type").value_or("").starts_with("application/grpc")) return;
    const auto single = [&](std::string_view name) {
      return headers.get_all(name).size() == 1 ? *headers.get(name) : std::string_view();
    };
    const telemetry::SpanContext caller =
        telemetry::parse_trace_headers(single("traceparent"), single("tracestate")).value_or(telemetry::SpanContext());
    grpc_span.emplace(
        telemetry::current(), telemetry::SpanName("gRPC"),
        telemetry::SpanOptions{.kind = telemetry::SpanKind::kServer, .parent = caller, .new_trace = true});
    if (route != nullptr) grpc_span->rename("POST " + route->name);
  }

  telemetry::Gauge in_flight;
  Result<RouteTable::Match> match;
  std::optional<telemetry::Span> grpc_span;
};

/// The last stage for a request that no route takes.
class UnroutedStage final : public Stage {
 public:
  /// `openapi` may be null.
  explicit UnroutedStage(StagePtr openapi) : openapi_(std::move(openapi)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const Result<RouteTable::Match>& match = static_cast<ClientRequest*>(context)->match;
    const http::Request& request = context->request;
    if (!match) return respond_with(match.error());
    if (match->outcome == RouteTable::Outcome::kNotFound) {
      if (openapi_ && asks_for_openapi(request)) return openapi_->handle(context, next);
      return respond_with(http::http_error(404, "no route for {} {}", request.method, request.path()));
    }
    if (!context->is_grpc) return respond_with(http::method_not_allowed(request, match->allow));
    return respond_with(http::http_error(405, "method {} is not allowed for this route", request.method));
  }

 private:
  const StagePtr openapi_;
};

/// Keeps a route for every path from hiding the gateway's document.
class OpenApiFirstStage final : public Stage {
 public:
  explicit OpenApiFirstStage(StagePtr openapi) : openapi_(std::move(openapi)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    return asks_for_openapi(context->request) ? openapi_->handle(context, next) : next(context);
  }

 private:
  const StagePtr openapi_;
};

/// `openapi` may be null.
Result<> add_route_stages(Setup& setup, const Route& route, const StagePtr& openapi, std::vector<StagePtr>& stages) {
  // answer_feature() ends the chain of a route without an upstream.
  const std::span<const Feature> features = route.upstream().empty() ? request_features() : all_features();
  const auto answer = std::ranges::find(features, "answer", [](const Feature& one) { return one.label.name; });
  if (Result<> added = add_stages({features.begin(), answer}, setup, route, stages); !added) return added;
  if (openapi && route.path_prefix == "/")
    stages.push_back(observed(std::make_shared<OpenApiFirstStage>(openapi), setup.settings<Explaining>(), {"openapi"}));
  return add_stages({answer, features.end()}, setup, route, stages);
}

}  // namespace

Chain::Chain(GatewayOptions options, telemetry::Metrics& metrics)
    : options_(std::make_shared<GatewayOptions>(std::move(options))),
      requests_(metrics.counters("gateway_requests_total", "Requests handled, by route and response status",
                                 {"route", "status"})),
      in_flight_(metrics.gauge("gateway_requests_in_flight", "Requests currently in flight")) {}

Result<std::unique_ptr<const Chain>> Chain::make(GatewayOptions options, telemetry::Metrics& metrics,
                                                 const Components& previous) {
  if (!options.resolver) return fail(Error::invalid_argument("GatewayOptions::resolver is required"));
  std::unique_ptr<Chain> chain(new Chain(std::move(options), metrics));
  Setup setup(*chain->options_, metrics, previous, *chain->components_);
  Result<> built = chain->build(setup);
  if (built) built = chain->check_advertised_routes(metrics);
  if (!built) return fail(std::move(built));
  chain->options_->routes = std::vector<Route>();
  return chain;
}

Result<> Chain::build(Setup& setup) {
  for (Route& route : options_->routes) {
    Result<> loaded = load_upstream_tls(setup, route);
    if (!loaded) return fail(std::move(loaded).error().annotate("route " + route.pattern()));
  }
  Result<RouteTable> table = RouteTable::make(options_->routes);
  if (!table) return fail(std::move(table));
  table_ = *std::move(table);
  Result<std::shared_ptr<const TlsHosts>> tls = TlsHosts::of(setup);
  if (!tls) return fail(std::move(tls));
  tls_ = *std::move(tls);
  Result<std::shared_ptr<const TcpRoutes>> tcp = TcpRoutes::of(setup);
  if (!tcp) return fail(std::move(tcp));
  tcp_ = *std::move(tcp);
  const auto& explaining = setup.settings<Explaining>();
  std::vector<StagePtr> common;
  for (const Feature& feature : all_features()) {
    Result<StagePtr> stage = feature.gateway_stage != nullptr ? feature.gateway_stage(setup) : nullptr;
    if (!stage) return fail(std::move(stage));
    StageLabel label = feature.label;
    // The route's own stage speaks for such a feature.
    if (feature.route_stage != nullptr && !label.effect.empty()) label.name = {};
    if (*stage) common.push_back(observed(*std::move(stage), explaining, label, true));
  }
  Result<StagePtr> openapi = make_openapi_stage(setup, table_);
  for (const Route& route : table_.routes()) {
    const auto lane = std::make_shared<Lane>();
    lane->options = options_;
    lane->route = route;
    lane->stages = common;
    lanes_.push_back(lane);
    Result<> added = add_route_stages(setup, lane->route, openapi.value_or(nullptr), lane->stages);
    if (!added) return fail(std::move(added).error().annotate("route " + route.id));
  }
  if (!openapi) return fail(std::move(openapi));
  unrouted_.stages = std::move(common);
  unrouted_.stages.push_back(observed(std::make_shared<UnroutedStage>(*std::move(openapi)), explaining, {"routing"}));
  return {};
}

/// A route without a path takes effect when its service advertises paths, which is too late to refuse its settings.
Result<> Chain::check_advertised_routes(telemetry::Metrics& metrics) const {
  Components discarded;
  Setup setup(*options_, metrics, *components_, discarded);
  for (const Route& route : options_->routes) {
    if (!route.pattern().empty() || route.optional) continue;
    Route sample = route;
    sample.path_prefix = "/";
    const Result<RouteTable> table = RouteTable::make({std::move(sample)});
    std::vector<StagePtr> stages;
    Result<> added = table ? add_stages(all_features(), setup, table->routes().front(), stages) : fail(table.error());
    if (!added) return fail(std::move(added).error().annotate("route to " + route.service));
  }
  return {};
}

Chain::Remains Chain::remains() const {
  Remains remains{.indexes = {components_, std::make_shared<RouteTable>(table_)}, .parts = {}};
  for (const auto& [key, entry] : *components_) remains.parts.push_back(entry.component);
  remains.parts.insert(remains.parts.end(), lanes_.begin(), lanes_.end());
  return remains;
}

Result<RouteTable::Match> Chain::match(const http::Request& request, std::string_view listener) const {
  if (is_forwarding_loop(request.headers)) {
    return fail(http::http_error(508, "forwarding loop detected; check for a route that points back to the gateway"));
  }
  std::string_view method = request.method;
  // A CORS preflight is routed like the request that it announces.
  if (method == "OPTIONS") method = request.headers.get("access-control-request-method").value_or(method);
  Result<RouteTable::Match> found = table_.match_request(method, request.path(), request, listener);
  if (!found || found->route == nullptr) return found;
  bool is_overridden = false;
  for (const auto [name, value] : request.headers) {
    if (!is_method_override(name)) continue;
    const Result<RouteTable::Match> other = table_.match_request(value, request.path(), request, listener);
    const Route* route = other ? other->route : nullptr;
    const bool is_repeated = std::exchange(is_overridden, true);
    if (route == found->route && !is_repeated) continue;
    // Between routes without settings, there are no stages to bypass.
    if (is_repeated || !other || other->outcome == RouteTable::Outcome::kMethodNotAllowed || value.contains(',') ||
        !found->route->settings.empty() || (route != nullptr && !route->settings.empty()))
      return fail(
          Error::invalid_argument("the request is ambiguous: its route depends on {}; use the method itself", name));
  }
  return found;
}

Task<http::Response> Chain::handle(std::shared_ptr<const Chain> chain, http::Request request,
                                   std::string_view listener) {
  const Chain& self = *chain;
  const auto context = std::make_shared<ClientRequest>(self.in_flight_);
  context->configuration = std::move(chain);
  context->listener = listener;
  context->request = std::move(request);
  note_arrival(*context, *self.options_);
  context->match = self.match(context->request, listener);
  const Lane* lane = &self.unrouted_;
  const std::shared_ptr<const Lane>* routed = nullptr;
  std::string_view label = "none";
  if (const Route* route = context->match ? context->match->route : nullptr) {
    routed = &self.lanes_[static_cast<std::size_t>(route - self.table_.routes().data())];
    lane = routed->get();
    label = lane->route.name;
    context->route = &lane->route;
    context->is_grpc = context->is_grpc && route->grpc;
    context->request.parameters = std::move(context->match->parameters);
    context->request.set_route(label);
  }
  context->begin_grpc_span();

  const Next first(lane->stages.data());
  Result<http::Response> response = co_await first(context.get()).result();

  if (!response) response = context->error_response(response.error());
  if (context->last_error && context->grpc_span) context->grpc_span->fail(*context->last_error);
  // The id was checked, so it is a valid value.
  (void)response->headers.set(kRequestIdField, context->request_id);
  const telemetry::SpanContext& span = telemetry::current_span();
  if (span.valid()) (void)response->headers.set("x-trace-id", span.trace_id.to_hex());
  lane->responses.count(
      self.requests_, label,
      context->expects_grpc_status() && context->last_error ? context->error_status : response->status);
  // A stream may outlive many reloads, and must not keep all routes of its time. This may destroy `self`.
  if (routed != nullptr && context.use_count() > 1) context->configuration = std::shared_ptr<const void>(*routed);
  co_return std::move(*response);
}

}  // namespace skerry::platform::gateway
