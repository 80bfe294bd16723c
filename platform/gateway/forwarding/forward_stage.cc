// SPDX-License-Identifier: Apache-2.0
//
// The last stage: sends the request to the route's upstream.
#include "platform/gateway/chain/feature.h"
#include "platform/gateway/edge/interim_relay.h"
#include "platform/gateway/forwarding/forwarded_head.h"
#include "platform/gateway/forwarding/forwarder.h"
#include "skerry/http/websocket.h"

namespace skerry::platform::gateway {
namespace {

struct SharedForwarder final : Component {
  SharedForwarder(const GatewayOptions& options, telemetry::Metrics& registry)
      : metrics(registry),
        forwarder(options.limits, options.resolver, options.balancer, options.upstream_tls, metrics) {}

  GatewayMetrics metrics;
  Forwarder forwarder;
};

class ForwardStage final : public Stage {
 public:
  ForwardStage(const GatewayOptions& options, std::shared_ptr<SharedForwarder> shared)
      : options_(options), shared_(std::move(shared)) {}

  Task<http::Response> handle(RequestContext* context, Next) const override {
    const http::InterimObserver relay = relay_interim_responses(*context->route);
    http::Request& request = context->request;
    const bool is_websocket = http::asks_for_websocket(request);
    const ForwardedRules rules{
        .request_id = context->request_id,
        .trust_forwarded = options_.trust_forwarded,
        .trusted_proxies = options_.trusted_proxies.empty() ? nullptr : &options_.trusted_proxies};
    Forwarding forwarding{.head = forwarded_request(request, *context->route, rules),
                          .body = std::move(request.body),
                          .is_grpc = context->is_grpc,
                          .is_websocket = is_websocket,
                          .route = context->route,
                          .keep = context->shared_from_this()};
    http::Response response = co_await shared_->forwarder.forward(std::move(forwarding));
    http::ResponseHead& head = response;
    head = returned_response(std::move(head), context->request_id);
    rewrite_location(head.headers, *context->route);
    co_return std::move(response);
  }

 private:
  const GatewayOptions& options_;
  const std::shared_ptr<SharedForwarder> shared_;
};

Result<StagePtr> make_forward_stage(Setup& setup, const Route&) {
  const GatewayOptions& options = setup.options();
  const auto make = [&] { return std::make_shared<SharedForwarder>(options, setup.metrics()); };
  return std::make_shared<ForwardStage>(
      options, setup.component<SharedForwarder>("", options.limits.max_response_silence, make));
}

}  // namespace

Feature forward_feature() { return {.route_stage = make_forward_stage}; }

}  // namespace skerry::platform::gateway
