// SPDX-License-Identifier: Apache-2.0
//
// Measures the attempts at each instance by route and status, which is all that is known about the requests to a
// program without metrics. An instance's series end with it. Thread-safe; after the first attempt with a route and a
// status, counting takes no lock.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "platform/gateway/stage/component.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

/// Pairs of a route and an instance, each with about 20 series. An instance's further routes are counted as "other".
inline constexpr std::size_t kMaxMeasuredRoutes = 500;
inline constexpr std::size_t kMaxMeasuredRoutesPerInstance = 20;
/// Longer than Metrics::retire() keeps showing a series.
inline constexpr std::chrono::minutes kEndedInstanceLinger{3};

/// The statuses of attempts without a response. The client has caused the last one, or has given up.
inline constexpr int kAttemptTimedOut = 1;
inline constexpr int kAttemptFailed = 2;
inline constexpr int kAttemptCancelled = 3;

struct MeasuredRoute {
  MeasuredRoute(std::string upstream_name, std::string route_name);

  std::string upstream;
  std::string route;
  /// A hash of both.
  std::uint64_t key;
};

class InstanceMeter;

class AttemptMetrics final : public Component, public std::enable_shared_from_this<AttemptMetrics> {
 public:
  /// The metrics must outlive this and its meters. Only one gateway at a time may use them.
  explicit AttemptMetrics(telemetry::Metrics& metrics);

  /// `instance` is its id in the registry, or else its address. It has ended when nobody holds its meter.
  std::shared_ptr<InstanceMeter> meter_of(const std::string& instance);

 private:
  friend class InstanceMeter;
  struct Entry {
    std::weak_ptr<InstanceMeter> meter;
    /// A meter that is being destroyed may already have a successor.
    int meters = 0;
    std::chrono::steady_clock::time_point ended;
  };

  telemetry::Metrics& metrics_;
  const telemetry::CounterFamily counts_;
  const telemetry::HistogramFamily durations_;
  const telemetry::CounterFamily broken_bodies_;
  std::mutex mutex_;
  // The rest is guarded by mutex_.
  std::map<std::string, Entry> instances_;
  std::size_t measured_routes_ = 0;
};

class InstanceMeter {
 public:
  InstanceMeter(std::shared_ptr<AttemptMetrics> owner, std::string instance)
      : owner_(std::move(owner)), instance_(std::move(instance)) {}
  ~InstanceMeter();
  InstanceMeter(const InstanceMeter&) = delete;
  InstanceMeter& operator=(const InstanceMeter&) = delete;

  void count(const MeasuredRoute& route, int status, std::chrono::nanoseconds duration);
  /// For an attempt that has been counted, and whose response then breaks off or falls silent.
  void count_broken_body(const MeasuredRoute& route);

 private:
  struct Series {
    telemetry::Counter count;
    telemetry::Histogram duration;
  };
  /// Written once, under the owner's mutex. A key of zero marks a free one.
  struct Slot {
    std::atomic<std::uint64_t> key = 0;
    Series series;
  };
  static constexpr std::size_t kSlots = 64;

  /// The slot with this key, or else the free one where it belongs. Null if all are taken.
  Slot* slot_for(std::uint64_t key);
  Series look_up(const MeasuredRoute& route, int status, std::uint64_t key);

  const std::shared_ptr<AttemptMetrics> owner_;
  const std::string instance_;
  std::array<Slot, kSlots> slots_;
  /// The keys of the routes that have series of their own. Guarded by the owner's mutex.
  std::set<std::uint64_t> routes_;
};

}  // namespace skerry::platform::gateway
