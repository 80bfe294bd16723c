// SPDX-License-Identifier: Apache-2.0
//
// The stage for a supervised service: it holds each request at the service's RequestGate until an
// instance has room. The route's deadline starts after that.
#include <memory>
#include <utility>

#include "platform/gateway/request_gate.h"
#include "platform/gateway/stage/feature.h"

namespace skerry::platform::gateway {
namespace {

class ActivationStage final : public Stage {
 public:
  explicit ActivationStage(std::shared_ptr<RequestGate> gate) : gate_(std::move(gate)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    std::shared_ptr<const void> ticket = co_await gate_->enter();
    http::Response response = co_await next(context);
    const bool is_stream = response.upgrade || response.ends_with_server;
    if (!is_stream || gate_->options().counts_streams) context->keep(std::move(ticket));
    co_return std::move(response);
  }

 private:
  const std::shared_ptr<RequestGate> gate_;
};

Result<StagePtr> make_activation_stage(Setup& setup, const Route& route) {
  const auto& gates = setup.settings<SupervisedServices>().gates;
  const auto found = gates.find(route.service);
  if (found == gates.end()) return nullptr;
  return std::make_shared<ActivationStage>(found->second);
}

}  // namespace

Feature activation_feature() { return {.route_stage = make_activation_stage}; }

}  // namespace skerry::platform::gateway
