// SPDX-License-Identifier: Apache-2.0
//
// SenderInstances keeps apart the OTLP senders of one job that set no service.instance.id. Their cumulative values
// would otherwise alternate in one series, where every switch looks like a counter reset. One sender at a time has the
// series without an instance, and hands them on to the process that replaces it; the others get an instance.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <string>

#include "platform/collector/metrics/series_storage.h"

namespace skerry::platform::collector {

/// Returns the pod, container or host of a resource, followed by its process ID, such as "cart-7d9f:1". Empty if the
/// resource has none of them.
std::string derived_instance(const Labels& resource);

/// Thread-safe.
class SenderInstances {
 public:
  /// Whether the sender needs `instance` as its label. `target` has the labels that its resource gives every series.
  /// `times` is from the earliest start of its points, or 0, to their latest end. Blocks on `storage`.
  bool needs_label(const SeriesStorage& storage, const Labels& target, const std::string& instance, TimeRange times);
  /// Forgets the senders that have been silent for an hour.
  void expire();

 private:
  using SteadyTime = std::chrono::steady_clock::time_point;
  struct Job {
    /// The sender that has the series without an instance, and the time of its newest point.
    std::string holder;
    Timestamp newest = 0;
    SteadyTime holder_seen;
    std::map<std::string, SteadyTime> labelled;
  };

  std::mutex mutex_;
  std::map<Labels, Job> jobs_;
};

}  // namespace skerry::platform::collector
