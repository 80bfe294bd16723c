// SPDX-License-Identifier: Apache-2.0
#include "platform/scaling/autoscaler.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace skerry::platform {
namespace {

constexpr int kPanicWindowsPerWindow = 10;
constexpr double kNegligibleConcurrency = 0.05;
constexpr int kDecisionsPerWindow = 60;
constexpr int kDecisionsPerIdleTimeout = 4;
constexpr std::chrono::milliseconds kMinDecisionInterval{10};

std::uint32_t instances_for(double demand, double each) {
  // An average of equal values may be a rounding error above them.
  constexpr double kTolerance = 1e-9;
  constexpr double kMost = 1e9;
  return static_cast<std::uint32_t>(std::clamp(std::ceil(demand / each - kTolerance), 0.0, kMost));
}

}  // namespace

std::string seconds_text(std::chrono::nanoseconds duration) {
  const auto milliseconds = std::chrono::round<std::chrono::milliseconds>(duration).count();
  if (milliseconds < 1000) return fmt::format("{}ms", milliseconds);
  return fmt::format("{:g}s", std::round(static_cast<double>(milliseconds) / 100) / 10);
}

Autoscaler::Autoscaler(ScalePolicy policy, TimePoint now) : policy_(policy), decided_at_(now) {
  decision_.instances = policy_.min;
  decision_.reason =
      policy_.min == 0 ? "no requests or events yet" : fmt::format("no load yet; the minimum is {}", policy_.min);
}

void Autoscaler::set_policy(ScalePolicy policy) {
  policy_ = policy;
  if (!active_at_) return rest();
  apply_bounds(decision_);
}

std::chrono::milliseconds Autoscaler::interval() const {
  return std::max(std::min(policy_.window / kDecisionsPerWindow, policy_.idle_timeout / kDecisionsPerIdleTimeout),
                  kMinDecisionInterval);
}

double Autoscaler::target() const { return policy_.concurrency * (policy_.target_utilization / 100.0); }

// The time before the first sample does not count, so a service that has just woken is judged by its current load.
double Autoscaler::average(TimePoint now, std::chrono::nanoseconds window) const {
  double sum = 0;
  double seconds = 0;
  for (const Sample& sample : samples_) {
    const double part = std::chrono::duration<double>(sample.to - std::max(sample.from, now - window)).count();
    if (part <= 0) continue;
    sum += sample.concurrency * part;
    seconds += part;
  }
  return seconds > 0 ? sum / seconds : 0;
}

const ScaleDecision& Autoscaler::decide(TimePoint now, const ServiceLoad& load, std::uint32_t ready) {
  const TimePoint from = std::exchange(decided_at_, now);
  if (active_at_) samples_.push_back({from, now, load.concurrency});
  while (!samples_.empty() && samples_.front().to <= now - policy_.window) samples_.pop_front();
  if (load.is_active || load.has_jobs || load.has_due_work || load.lag.records > 0) active_at_ = now;
  if (!active_at_) return decision_;
  if (now - *active_at_ >= policy_.idle_timeout) {
    rest();
    return decision_;
  }
  ScaleDecision wanted = by_requests(now, ready);
  if (ScaleDecision for_lag = by_lag(load.lag); for_lag.instances > wanted.instances) {
    for_lag.is_panic = wanted.is_panic;
    wanted = std::move(for_lag);
  }
  if (wanted.instances == 0 && load.has_jobs) wanted = {1, "it has recurring jobs, so one instance stays awake"};
  if (wanted.instances == 0 && load.has_due_work) wanted = {1, "work in its database may be due"};
  if (wanted.instances == 0) {
    wanted.instances = 1;
    wanted.reason = *active_at_ == now
                        ? "a request or an event has just arrived"
                        : fmt::format("idle for {}, which is less than the idle timeout of {}",
                                      seconds_text(now - *active_at_), seconds_text(policy_.idle_timeout));
  }
  limit_scale_down(now, ready, wanted);
  apply_bounds(wanted);
  decision_ = std::move(wanted);
  return decision_;
}

void Autoscaler::rest() {
  active_at_.reset();
  samples_.clear();
  recommendations_.clear();
  panic_until_ = {};
  decision_ = {policy_.min, "no requests or events for " + seconds_text(policy_.idle_timeout)};
  if (policy_.min > 0) decision_.reason += fmt::format("; the minimum is {}", policy_.min);
}

ScaleDecision Autoscaler::by_requests(TimePoint now, std::uint32_t ready) {
  const std::chrono::nanoseconds panic_window = std::chrono::nanoseconds(policy_.window) / kPanicWindowsPerWindow;
  const double stable = average(now, policy_.window);
  const double recent = average(now, panic_window);
  const std::uint32_t for_stable = instances_for(stable, target());
  const std::uint32_t for_recent = instances_for(recent, target());
  if (now >= panic_until_) panic_instances_ = 0;
  if (for_recent >= kPanicThreshold * std::max(ready, 1U)) panic_until_ = now + policy_.window;
  const auto describe = [this](double concurrency, std::chrono::nanoseconds window) {
    return fmt::format("{:.1f} concurrent requests over the last {}, with a target of {:g} per instance", concurrency,
                       seconds_text(window), target());
  };
  // The idle timeout decides about the last instance, and explains it better.
  if (now >= panic_until_ && for_stable <= 1 && stable < kNegligibleConcurrency) return {};
  if (now >= panic_until_) return {for_stable, describe(stable, policy_.window)};
  panic_instances_ = std::max({panic_instances_, for_recent, for_stable});
  if (panic_instances_ == for_recent) return {panic_instances_, "a burst: " + describe(recent, panic_window), true};
  return {panic_instances_,
          fmt::format("a recent burst needed {}; no scaling down for another {}", panic_instances_,
                      seconds_text(panic_until_ - now)),
          true};
}

ScaleDecision Autoscaler::by_lag(const ConsumerLag& lag) const {
  if (lag.records <= 0) return {};
  ScaleDecision wanted{instances_for(static_cast<double>(lag.records), policy_.lag_threshold),
                       fmt::format("{} waiting event{}, with a threshold of {} per instance", lag.records,
                                   lag.records == 1 ? "" : "s", policy_.lag_threshold)};
  if (wanted.instances > lag.partitions) {
    wanted.instances = static_cast<std::uint32_t>(std::max<std::int64_t>(lag.partitions, 1));
    wanted.reason += fmt::format("; limited to one instance for each of the {} partitions", lag.partitions);
  }
  return wanted;
}

// A load that hovers around a threshold would otherwise start and stop an instance again and again.
void Autoscaler::limit_scale_down(TimePoint now, std::uint32_t ready, ScaleDecision& wanted) {
  const std::uint32_t needed = std::min(wanted.instances, policy_.max);
  std::erase_if(recommendations_, [&](const Recommendation& earlier) {
    return earlier.at <= now - policy_.window || earlier.instances <= needed;
  });
  // Panic mode has held its instances for a window when it ends.
  if (!wanted.is_panic) recommendations_.push_back({now, needed});
  if (!recommendations_.empty() && recommendations_.front().instances > needed) {
    const Recommendation& highest = recommendations_.front();
    wanted.instances = highest.instances;
    wanted.reason = fmt::format("the load needs {}, but needed {} within the last {}", needed, highest.instances,
                                seconds_text(policy_.window));
  }
  const std::uint32_t half = std::min(ready, decision_.instances) / kMaxScaleDownRate;
  if (wanted.instances < half) {
    wanted.instances = half;
    wanted.reason = fmt::format("the load needs {}, but at most half of the instances stop at once", needed);
  }
}

void Autoscaler::apply_bounds(ScaleDecision& wanted) const {
  if (wanted.instances > policy_.max) {
    wanted.reason += fmt::format("; {} are needed, but the maximum is {}", wanted.instances, policy_.max);
  } else if (wanted.instances < policy_.min) {
    wanted.reason += fmt::format("; the minimum is {}", policy_.min);
  }
  wanted.instances = std::clamp(wanted.instances, policy_.min, policy_.max);
}

}  // namespace skerry::platform
