// SPDX-License-Identifier: Apache-2.0
//
// The stage for a supervised service: it holds each request at the service's RequestGate until an
// instance has room. The route's deadline starts after that. It also keeps clients away from the paths at which any
// upstream receives events.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "platform/gateway/delivery_path.h"
#include "platform/gateway/request_gate.h"
#include "platform/gateway/stage/feature.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::gateway {
namespace {

class ActivationStage final : public Stage {
 public:
  ActivationStage(std::shared_ptr<RequestGate> gate, std::vector<std::string> closed_paths)
      : gate_(std::move(gate)), closed_paths_(std::move(closed_paths)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    for (const std::string& path : closed_paths_) {
      if (may_pass_for_event(context->request, path))
        co_await http::http_error(404, "no route for {} {}", context->request.method, context->request.path());
    }
    if (gate_ == nullptr) co_return co_await next(context);
    std::shared_ptr<const void> ticket = co_await gate_->enter();
    http::Response response = co_await next(context);
    const bool is_stream = response.upgrade || response.ends_with_server;
    if (!is_stream || gate_->options().counts_streams) context->keep(std::move(ticket));
    co_return std::move(response);
  }

 private:
  /// Null without a supervisor.
  const std::shared_ptr<RequestGate> gate_;
  const std::vector<std::string> closed_paths_;
};

Result<StagePtr> make_activation_stage(Setup& setup, const Route& route) {
  const auto& gates = setup.settings<SupervisedServices>().gates;
  const auto found = gates.find(route.service);
  std::shared_ptr<RequestGate> gate = found == gates.end() ? nullptr : found->second;
  const Result<http::Uri> url = http::Uri::parse(route.url);
  const std::string upstream = url ? delivery_origin(*url) : route.service;
  std::vector<std::string> closed_paths;
  for (const auto& [receiver, path] : setup.settings<SupervisedServices>().delivery_paths) {
    const bool may_lead_there = receiver.empty() ? url.has_value() : receiver == upstream;
    if (!may_lead_there) continue;
    if (path.empty()) {
      return fail(Error::invalid_argument(
          "the route may lead to a trigger's url, whose path the gateway must close to clients; give the gateway the "
          "variables in that url, or write its host and path without any"));
    }
    // The prefix / names no path in particular.
    const bool is_named =
        route.path_prefix != "/" && !route.pattern().empty() && is_same_delivery_path(route.pattern(), path);
    if (!is_named) closed_paths.push_back(path);
  }
  if (gate == nullptr && closed_paths.empty()) return nullptr;
  return std::make_shared<ActivationStage>(std::move(gate), std::move(closed_paths));
}

}  // namespace

Feature activation_feature() { return {.route_stage = make_activation_stage}; }

}  // namespace skerry::platform::gateway
