// SPDX-License-Identifier: Apache-2.0
//
// Injects delays and errors, to test how clients cope with them.
#include "platform/gateway/releases/release_switch.h"
#include "platform/gateway/releases/share.h"
#include "platform/gateway/stage/feature.h"
#include "platform/settings/failed_checks.h"
#include "skerry/async/sleep.h"
#include "skerry/http/http_error.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {
namespace {

struct FaultSettings {
  std::optional<std::chrono::milliseconds> delay;
  std::optional<int> status;
  double percent = 100;
  std::string header;

  void declare(Fields& fields) {
    fields.add("delay", delay, "How long to hold the request.");
    fields.add("status", status, "Fails the request with this status, from 400 to 599, after any delay.");
    fields.add("percent", percent, "The share of requests that are affected.");
    fields.add("header", header, "Affects only requests that have this header.");
  }
  Result<> validate() const {
    FailedChecks failed;
    if (!delay && !status) failed.check(fail(Error::invalid_argument("set delay, status or both")));
    if (status && (*status < 400 || *status > 599)) failed.refuse("status", "expected 400 to 599");
    if (!header.empty() && !http::is_valid_field_name(header)) failed.refuse("header", "expected a header name");
    failed.check(check_percent("percent", percent));
    return failed.result();
  }
};

struct FaultKeys {
  std::vector<FaultSettings> faults;

  void declare(Fields& fields) {
    fields.add("fault", faults,
               "Delays and errors to inject. Each entry is drawn separately. They apply after `auth` and limits, and "
               "affect neither `deadline` nor retries and breakers.");
  }
};

class FaultStage final : public Stage {
 public:
  FaultStage(Setup& setup, const Route& route)
      : faults_(route.settings.get<FaultKeys>().faults),
        switch_(ReleaseSwitch::of(setup, "fault", route)),
        injected_(setup.metrics().counter("gateway_injected_faults_total", "Injected delays and errors",
                                          {{"route", route.name}})) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    for (const FaultSettings& fault : faults_) {
      const bool applies = fault.header.empty() || context->request.headers.contains(fault.header);
      if (!applies || !switch_->is_on() || !draws(fault.percent)) continue;
      injected_.increment();
      if (fault.delay) co_await sleep(*fault.delay);
      if (fault.status)
        co_return http::http_error(*fault.status, "the gateway injected this error")
            .with_detail("reason", "INJECTED_FAULT");
    }
    co_return co_await next(context);
  }

 private:
  const std::vector<FaultSettings>& faults_;
  const std::shared_ptr<ReleaseSwitch> switch_;
  mutable telemetry::Counter injected_;
};

Result<StagePtr> make_fault_stage(Setup& setup, const Route& route) {
  if (route.settings.get<FaultKeys>().faults.empty()) return nullptr;
  return std::make_shared<FaultStage>(setup, route);
}

}  // namespace

Feature fault_feature() { return {.route_settings = section<FaultKeys>, .route_stage = make_fault_stage}; }

}  // namespace skerry::platform::gateway
