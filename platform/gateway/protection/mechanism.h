// SPDX-License-Identifier: Apache-2.0
//
// A Mechanism is what an operator sees of one limit, breaker or health check: whether it is acting, why, and a switch.
// The code that decides calls trip() and clear(), and asks is_enabled() first. Get one from the MechanismBoard.
// Thread-safe; the queries take no lock.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "platform/gateway/stage/component.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

class Mechanism {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr TimePoint kUntilCleared = TimePoint::max();
  /// How long a single event, such as a rejected request, stays visible as the state.
  static constexpr std::chrono::seconds kEventVisibility{30};

  /// `name` is a route or an upstream, optionally followed by "@" and a part of it. `normal_state` must be a literal.
  Mechanism(std::string kind, std::string name, std::string_view normal_state, telemetry::Metrics& metrics,
            bool with_gauges);

  bool is_enabled() const { return enabled_.load(std::memory_order_relaxed); }
  void set_enabled(bool enabled) { enabled_.store(enabled, std::memory_order_relaxed); }
  bool is_tripped(TimePoint now) const { return now < tripped_until_.load(std::memory_order_relaxed); }
  bool is_active(TimePoint now) const { return is_tripped(now) && is_enabled(); }

  /// Counts an event and enters `state`, which is also a metric label. `reason` must not identify a client.
  void trip(std::string_view state, std::string_view reason, TimePoint until);
  /// Like trip(), for kEventVisibility.
  void note(std::string_view state, std::string_view reason);
  /// Returns to the normal state.
  void clear() { tripped_until_.store(TimePoint::min(), std::memory_order_relaxed); }
  void set_detail(const std::string& name, std::string value);

  MechanismState describe() const;

 private:
  const std::string_view normal_state_;
  const telemetry::CounterFamily events_;
  std::atomic<bool> enabled_{true};
  std::atomic<TimePoint> tripped_until_{TimePoint::min()};
  mutable std::mutex mutex_;
  /// As of the last trip().
  MechanismState tripped_;
  telemetry::Counter events_of_state_;
  skerry::internal::Throttle log_lines_{std::chrono::minutes(1)};
  telemetry::MetricCallback active_gauge_;
  telemetry::MetricCallback enabled_gauge_;
};

using MechanismPtr = std::shared_ptr<Mechanism>;

}  // namespace skerry::platform::gateway
