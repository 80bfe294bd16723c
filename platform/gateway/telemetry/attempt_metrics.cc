// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/telemetry/attempt_metrics.h"

#include <functional>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/telemetry/internal/series_removal.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::platform::gateway {
namespace {

// A scrape would rename `service` and `instance`, which are the gateway's own.
constexpr std::string_view kTargetInstanceLabel = "target_instance";

std::string attempt_status_label(int status) {
  if (status == kAttemptTimedOut) return "timeout";
  if (status == kAttemptFailed) return "no_response";
  return status == kAttemptCancelled ? "cancelled" : std::to_string(status);
}

}  // namespace

MeasuredRoute::MeasuredRoute(std::string upstream_name, std::string route_name)
    : upstream(std::move(upstream_name)),
      route(std::move(route_name)),
      key(std::hash<std::string>()(upstream + '\n' + route)) {}

AttemptMetrics::AttemptMetrics(telemetry::Metrics& metrics)
    : metrics_(metrics),
      counts_(metrics.counters("gateway_attempts_total",
                               "Attempts at upstream instances, by service (target), route, instance and status",
                               {"target", "route", kTargetInstanceLabel, "status"})),
      durations_(metrics.histograms("gateway_attempt_seconds",
                                    "Time until an attempt had the response headers, failed or was given up",
                                    {"target", "route", kTargetInstanceLabel})),
      broken_bodies_(metrics.counters("gateway_broken_bodies_total",
                                      "Responses of upstream instances that broke off or fell silent",
                                      {"target", "route", kTargetInstanceLabel})) {}

std::shared_ptr<InstanceMeter> AttemptMetrics::meter_of(const std::string& instance) {
  const std::lock_guard lock(mutex_);
  Entry& entry = instances_[instance];
  if (std::shared_ptr<InstanceMeter> known = entry.meter.lock()) return known;
  auto meter = std::make_shared<InstanceMeter>(shared_from_this(), instance);
  entry.meter = meter;
  ++entry.meters;
  metrics_.restore(kTargetInstanceLabel, instance);
  std::erase_if(instances_, [this, now = steady_now()](const auto& one) {
    if (one.second.meters > 0 || now - one.second.ended < kEndedInstanceLinger) return false;
    telemetry::internal::remove_series(metrics_, kTargetInstanceLabel, one.first);
    return true;
  });
  return meter;
}

InstanceMeter::~InstanceMeter() {
  const std::lock_guard lock(owner_->mutex_);
  owner_->measured_routes_ -= routes_.size();
  AttemptMetrics::Entry& entry = owner_->instances_[instance_];
  if (--entry.meters > 0) return;
  entry.meter.reset();
  entry.ended = steady_now();
  owner_->metrics_.retire(kTargetInstanceLabel, instance_);
}

InstanceMeter::Slot* InstanceMeter::slot_for(std::uint64_t key) {
  for (std::size_t step = 0; step < kSlots; ++step) {
    Slot& slot = slots_[(key + step) % kSlots];
    const std::uint64_t held = slot.key.load(std::memory_order_acquire);
    if (held == key || held == 0) return &slot;
  }
  return nullptr;
}

InstanceMeter::Series InstanceMeter::look_up(const MeasuredRoute& route, int status, std::uint64_t key) {
  const std::lock_guard lock(owner_->mutex_);
  const bool has_room = routes_.size() < kMaxMeasuredRoutesPerInstance && owner_->measured_routes_ < kMaxMeasuredRoutes;
  if (has_room && routes_.insert(route.key).second) ++owner_->measured_routes_;
  const std::string_view name = routes_.contains(route.key) ? std::string_view(route.route) : "other";
  const Series series{owner_->counts_.with({route.upstream, name, instance_, attempt_status_label(status)}),
                      owner_->durations_.with({route.upstream, name, instance_})};
  if (Slot* slot = slot_for(key); slot != nullptr && slot->key.load(std::memory_order_relaxed) == 0) {
    slot->series = series;
    slot->key.store(key, std::memory_order_release);
  }
  return series;
}

void InstanceMeter::count(const MeasuredRoute& route, int status, std::chrono::nanoseconds duration) {
  const std::uint64_t key = (route.key + static_cast<std::uint64_t>(status)) | std::uint64_t{1} << 63;
  const Slot* slot = slot_for(key);
  const bool is_known = slot != nullptr && slot->key.load(std::memory_order_acquire) == key;
  const Series series = is_known ? slot->series : look_up(route, status, key);
  series.count.increment();
  // gateway_upstream_seconds has the exemplars.
  series.duration.observe(std::chrono::duration<double>(duration).count(), telemetry::SpanContext());
}

void InstanceMeter::count_broken_body(const MeasuredRoute& route) {
  const std::lock_guard lock(owner_->mutex_);
  const std::string_view name = routes_.contains(route.key) ? std::string_view(route.route) : "other";
  owner_->broken_bodies_.with({route.upstream, name, instance_}).increment();
}

}  // namespace skerry::platform::gateway
