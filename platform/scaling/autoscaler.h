// SPDX-License-Identifier: Apache-2.0
//
// Autoscaler decides how many instances a service needs, and says why. It follows the rules of Knative's pod autoscaler
// for requests, and KEDA's for consumer lag. It is pure: load and time in, a decision out.
//
//   Autoscaler scaler(policy, now);
//   ScaleDecision decision = scaler.decide(later, {.concurrency = 120, .is_active = true}, ready_instances);
//   // {4, "a burst: 120.0 concurrent requests over the last 6s, with a target of 35 per instance"}
//
// Requests ask for the mean concurrency over the window, divided by the target of one instance. If a tenth of the
// window asks for twice the ready instances, that number applies, and only grows until a window has passed without
// such an excess. Lag asks for its share of the threshold, at most one instance a partition, and the higher number
// wins. Scaling in removes at most half of the instances at a time. Unlike Knative, it starts nothing before the first
// request, and delays scaling in by default.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "platform/scaling/scale_policy.h"

namespace skerry::platform {

struct ConsumerLag {
  /// The records that the group has not committed.
  std::int64_t records = 0;
  /// The partitions of its topics, which is how many consumers can share the work.
  std::int64_t partitions = 0;
};

/// What happened since the previous decision.
struct ServiceLoad {
  /// The average number of requests that were in flight or waiting.
  double concurrency = 0;
  /// Whether there was any request, or any event was handled.
  bool is_active = false;
  ConsumerLag lag = {};
  /// Recurring jobs need an instance at all times.
  bool has_jobs = false;
  /// Sagas, scheduled events, retries or unsent rows need an instance now or soon.
  bool has_due_work = false;
};

struct ScaleDecision {
  std::uint32_t instances = 0;
  std::string reason = {};
  /// Whether the panic window is in charge.
  bool is_panic = false;
};

class Autoscaler {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  /// Knative's max-scale-down-rate and panic threshold, as factors of the ready instances. Its max-scale-up-rate, 1000,
  /// is above the number of instances that a service may have.
  static constexpr std::uint32_t kMaxScaleDownRate = 2;
  static constexpr std::uint32_t kPanicThreshold = 2;

  /// Starts idle, with `policy.min` instances.
  Autoscaler(ScalePolicy policy, TimePoint now);

  /// Keeps what it knows about the load.
  void set_policy(ScalePolicy policy);
  /// Call it every interval(), and at once when a request arrives while there are no instances.
  const ScaleDecision& decide(TimePoint now, const ServiceLoad& load, std::uint32_t ready);
  const ScaleDecision& decision() const { return decision_; }
  /// A sixtieth of the stable window, or less for a short idle timeout.
  std::chrono::milliseconds interval() const;

 private:
  struct Sample {
    TimePoint from;
    TimePoint to;
    double concurrency;
  };
  struct Recommendation {
    TimePoint at;
    std::uint32_t instances;
  };

  double average(TimePoint now, std::chrono::nanoseconds window) const;
  double target() const;
  ScaleDecision by_requests(TimePoint now, std::uint32_t ready);
  ScaleDecision by_lag(const ConsumerLag& lag) const;
  void limit_scale_down(TimePoint now, std::uint32_t ready, ScaleDecision& wanted);
  void apply_bounds(ScaleDecision& wanted) const;
  void rest();

  ScalePolicy policy_;
  ScaleDecision decision_;
  TimePoint decided_at_;
  /// Unset while idle.
  std::optional<TimePoint> active_at_;
  /// Both cover the stable window. A recommendation is kept only while no later one is as high.
  std::deque<Sample> samples_;
  std::deque<Recommendation> recommendations_;
  TimePoint panic_until_{};
  std::uint32_t panic_instances_ = 0;
};

/// "250ms", "1.5s", "60s".
std::string seconds_text(std::chrono::nanoseconds duration);

}  // namespace skerry::platform
