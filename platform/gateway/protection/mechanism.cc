// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/protection/mechanism.h"

#include <utility>

#include "skerry/base/clock.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {

Mechanism::Mechanism(std::string kind, std::string name, std::string_view normal_state, telemetry::Metrics& metrics,
                     bool with_gauges)
    : normal_state_(normal_state),
      events_(metrics.counters("gateway_protection_events_total", "Times that a limit or protection acted, by reason",
                               {"kind", "target", "reason"})),
      tripped_{.kind = std::move(kind), .name = std::move(name), .state = {}} {
  if (!with_gauges) return;
  const telemetry::Labels labels = {{"kind", tripped_.kind}, {"name", tripped_.name}};
  active_gauge_ = metrics.gauge_callback("gateway_protection_active", "1 while a limit or protection is acting", labels,
                                         [this] { return is_active(steady_now()) ? 1.0 : 0.0; });
  enabled_gauge_ = metrics.gauge_callback("gateway_protection_enabled", "0 if a limit or protection is switched off",
                                          labels, [this] { return is_enabled() ? 1.0 : 0.0; });
}

void Mechanism::trip(std::string_view state, std::string_view reason, TimePoint until) {
  const TimePoint now = steady_now();
  const std::lock_guard lock(mutex_);
  if (state != tripped_.state) {
    tripped_.state = state;
    // Instances come and go, but a counter's series stays, so the label omits them.
    const std::string_view name = tripped_.name;
    events_of_state_ = events_.with({tripped_.kind, name.substr(0, name.rfind('@')), state});
  }
  events_of_state_.increment();
  tripped_.reason = reason;
  if (!is_tripped(now) && log_lines_.allows(now)) {
    log::info("gateway protection is active",
              {{"kind", tripped_.kind}, {"name", tripped_.name}, {"state", state}, {"reason", reason}});
  }
  tripped_until_.store(until, std::memory_order_relaxed);
}

void Mechanism::note(std::string_view state, std::string_view reason) {
  trip(state, reason, steady_now() + kEventVisibility);
}

void Mechanism::set_detail(const std::string& name, std::string value) {
  const std::lock_guard lock(mutex_);
  tripped_.details[name] = std::move(value);
}

MechanismState Mechanism::describe() const {
  const std::lock_guard lock(mutex_);
  MechanismState state = tripped_;
  state.position = is_enabled() ? "on" : "off";
  if (!is_tripped(steady_now())) {
    state.state = normal_state_;
    if (!state.reason.empty()) state.details["last_reason"] = std::exchange(state.reason, {});
  }
  return state;
}

}  // namespace skerry::platform::gateway
