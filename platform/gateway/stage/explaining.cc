// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/stage/explaining.h"

#include <utility>

#include "skerry/async/timeout.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::chrono::seconds kCredentialCheckTimeout{5};

class ObservedStage final : public Stage {
 public:
  ObservedStage(StagePtr stage, std::shared_ptr<RequestTrail> trail, RequestTrail::Step step)
      : stage_(std::move(stage)), trail_(std::move(trail)), step_(std::move(step)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    std::vector<RequestTrail::Step>& steps = trail_->steps;
    if (steps.empty() && context->route != nullptr) {
      trail_->route_id = context->route->id;
      trail_->parameters = context->request.parameters;
    }
    steps.push_back(step_);
    if (!step_.label.effect.empty()) co_return co_await next(context);
    const std::size_t count = steps.size();
    context->last_error.reset();
    Task<http::Response> running = stage_->handle(context, next);
    if (step_.label.needs_credentials) running = with_timeout(kCredentialCheckTimeout, std::move(running));
    Result<http::Response> response = co_await std::move(running).result();
    if (steps.size() > count || trail_->sent) co_return co_await std::move(response);
    if (!response) response = context->error_response(response.error());
    steps.back().response = static_cast<const http::ResponseHead&>(*response);
    if (context->last_error) {
      steps.back().response->status = context->error_status;
      steps.back().error = context->last_error->message();
    }
    if (step_.label.needs_credentials && !step_.is_gateway_wide) co_return co_await next(context);
    co_return *std::move(response);
  }

 private:
  const StagePtr stage_;
  const std::shared_ptr<RequestTrail> trail_;
  const RequestTrail::Step step_;
};

}  // namespace

StagePtr observed(StagePtr stage, const Explaining& explaining, const StageLabel& label, bool is_gateway_wide) {
  if (!explaining.trail) return stage;
  return std::make_shared<ObservedStage>(std::move(stage), explaining.trail,
                                         RequestTrail::Step{label, is_gateway_wide});
}

}  // namespace skerry::platform::gateway
