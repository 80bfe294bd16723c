// SPDX-License-Identifier: Apache-2.0
//
// The last stage: sends the request to the route's upstream, and turns a failure into an error for the client.
#include <atomic>
#include <memory>
#include <utility>

#include "platform/gateway/edge/interim_relay.h"
#include "platform/gateway/edge/size_limits.h"
#include "platform/gateway/forwarding/forwarder.h"
#include "platform/gateway/forwarding/upgrades.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/stage/explaining.h"
#include "platform/gateway/stage/feature.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/http/http_error.h"
#include "skerry/http/limit.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

/// Upstream failures are all counted, but logged no more often than this.
constexpr std::chrono::seconds kFailureLogInterval{1};

/// Logs the causes that are hidden from clients.
class UpstreamFailureLog final : public Component {
 public:
  void write(const Route& route, const Error& error) {
    if (!throttle_.allows()) return;
    log::warning("upstream request failed", {{"route", route.name},
                                             {"upstream", route.upstream()},
                                             {"protocol", route.protocol == http::Protocol::kHttp1 ? "http1" : "http2"},
                                             {"error", error.to_string()}});
  }

 private:
  skerry::internal::Throttle throttle_{kFailureLogInterval};
};

bool is_tls_refusal(const Error& error) {
  return error.code() == Code::kUnauthenticated || (error.cause() != nullptr && is_tls_refusal(*error.cause()));
}

bool has_http_status(const Error& error) { return !error.detail(http::kStatusDetail).empty(); }

/// The error for the client, without addresses and similar details.
Error failure_to_answer(const Error& error, const Route& route, bool is_grpc) {
  const std::string service = route.url.empty() ? route.service : "the upstream of " + route.name;
  if (is_tls_refusal(error)) {
    return Error::unavailable("{} is not available: the TLS handshake failed; check the certificates", service);
  }
  // Of the causes, only the HTTP parser's have a status.
  if (error.cause() != nullptr && has_http_status(*error.cause())) {
    return http::http_error(502, "{} sent a malformed response", service);
  }
  switch (error.code()) {
    case Code::kDeadlineExceeded:
      return Error::deadline_exceeded("{} did not respond before the timeout", service);
    case Code::kUnavailable:
    case Code::kNotFound:
      return Error::unavailable("{} is not available", service);
    case Code::kInvalidArgument:
      return error;
    default:
      break;
  }
  // gRPC has a code for each way to reset a stream; HTTP has one status.
  if (is_grpc) return Error(error.code(), service + " ended the call");
  if (http::is_retry_safe(error)) return Error::unavailable("{} is not accepting more requests", service);
  return http::http_error(502, "{} closed the stream before completing the response", service);
}

/// Keeps a redirect on the gateway.
void restore_location(http::Headers& headers, const ForwardingPlan& plan, const RequestContext& context) {
  const Route& route = *plan.route;
  const std::string& host = context.request.authority;
  if (const std::string& fixed = plan.upstream->options().settings.host; !fixed.empty()) {
    make_location_relative(headers, plan.upstream->options().scheme + "://" + fixed);
  }
  if (!plan.preserves_host()) return rewrite_location(headers, route);
  if (host_name(host) != route.service) rewrite_location(headers, route);
  // The upstream knows the client's host, but neither that the client uses TLS nor the prefix that a rewrite replaced.
  const bool is_secure = context.client_scheme() == "https";
  const bool is_rewritten = !context.original_target.empty();
  if (is_secure || is_rewritten) make_location_relative(headers, "http://" + host);
  if (is_secure && is_rewritten) make_location_relative(headers, "https://" + host);
}

class ForwardStage final : public Stage {
 public:
  ForwardStage(ForwardingPlan plan, std::shared_ptr<UpstreamFailureLog> failures)
      : plan_(std::move(plan)), failures_(std::move(failures)) {}

  Task<http::Response> handle(RequestContext* context, Next) const override {
    const Route& route = *plan_.route;
    if (context->is_grpc && !route.url.empty() && route.protocol == http::Protocol::kHttp1) {
      co_return Error::failed_precondition("gRPC needs HTTP/2: add `protocol: http2` to the gateway's route {}",
                                           route.name);
    }
    const http::InterimObserver relay = relay_interim_responses(route);
    Forwarder forwarder(plan_, *context);
    Result<http::Response> response = co_await forwarder.forward().result();
    if (!response) {
      const Error& error = response.error();
      plan_.upstream->metrics().failed(code_name(error.code()));
      if (!error.detail(http::kLimitDetail).empty() && error.cause() != nullptr) failures_->write(route, error);
      if (has_http_status(error)) co_return std::move(response).error();
      failures_->write(route, error);
      co_return failure_to_answer(error, route, context->is_grpc).caused_by(error);
    }
    http::ResponseHead& head = *response;
    const bool has_switched = context->passes_upgrade && response->upgrade;
    const std::string chosen(has_switched ? head.headers.get("upgrade").value_or(context->upgrade) : "");
    if (!is_among_upgrades(chosen, context->upgrade))
      co_return http::http_error(502, "the upstream switched to a protocol that the request did not offer");
    head = returned_response(std::move(head), context->request_id);
    if (has_switched) (void)head.headers.set("upgrade", chosen);
    if (head.headers.contains("location")) restore_location(head.headers, plan_, *context);
    co_return *std::move(response);
  }

 private:
  const ForwardingPlan plan_;
  const std::shared_ptr<UpstreamFailureLog> failures_;
};

/// Notes the request instead of sending it.
class PreviewStage final : public Stage {
 public:
  PreviewStage(ForwardingPlan plan, std::shared_ptr<RequestTrail> trail)
      : plan_(std::move(plan)), trail_(std::move(trail)) {}

  Task<http::Response> handle(RequestContext* context, Next) const override {
    trail_->sent = Forwarder(plan_, *context).preview();
    trail_->upstream = plan_.route->upstream();
    const bool is_tunnel = trail_->sent->headers.contains("upgrade");
    trail_->uses_http2 = plan_.upstream->options().protocol == http::Protocol::kHttp2 && !is_tunnel;
    return respond_with(http::Response(200));
  }

 private:
  const ForwardingPlan plan_;
  const std::shared_ptr<RequestTrail> trail_;
};

Result<StagePtr> make_forward_stage(Setup& setup, const Route& route) {
  const GatewayOptions& options = setup.options();
  ForwardingPlan plan{
      .route = &route,
      .protection = &route.settings.get<ProtectionKeys>(),
      .limits = options.limits,
      .rules = {.request_id = {},
                .trusted_proxies = options.trusted_proxies.empty() ? nullptr : &options.trusted_proxies},
      .max_message_bytes = max_body_bytes_of(route, options),
      .upstream = Upstream::of(setup, route),
      .measured = {route.upstream(), route.name}};
  plan.limits.deadline = route.usual_deadline(plan.limits.deadline);
  if (const auto& trail = setup.settings<Explaining>().trail)
    return std::make_shared<PreviewStage>(std::move(plan), trail);
  if (const std::optional<BreakerSettings>& breaker = plan.protection->circuit_breaker) {
    const std::shared_ptr<MechanismBoard> board = MechanismBoard::of(setup);
    plan.breakers = setup.component<RouteBreakers>(route.id, std::pair(*breaker, plan.upstream), [&] {
      return std::make_shared<RouteBreakers>(route.id, *breaker, plan.upstream, board);
    });
  }
  auto failures = setup.component<UpstreamFailureLog>("", [] { return std::make_shared<UpstreamFailureLog>(); });
  return std::make_shared<ForwardStage>(std::move(plan), std::move(failures));
}

}  // namespace

Feature forward_feature() {
  return {.gateway_settings = section<UpstreamKeys>,
          .route_settings = section<ProtectionKeys>,
          .route_stage = make_forward_stage};
}

}  // namespace skerry::platform::gateway
