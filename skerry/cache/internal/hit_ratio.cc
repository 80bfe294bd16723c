// SPDX-License-Identifier: Apache-2.0
#include "skerry/cache/internal/hit_ratio.h"

#include <mutex>

namespace skerry::cache::internal {
namespace {

// Never unregisters. The cache cannot own the registration, because it may be destroyed after the metrics.
union PermanentCallback {
  telemetry::MetricCallback registration;
  ~PermanentCallback() {}
};

bool has_hit_ratio(const telemetry::Metrics& metrics, std::string_view cache) {
  for (const telemetry::MetricSnapshot& metric : metrics.snapshot()) {
    if (metric.name != "cache_hit_ratio") continue;
    for (const telemetry::MetricSnapshot::Sample& sample : metric.samples) {
      if (sample.label_values.front() == cache) return true;
    }
  }
  return false;
}

}  // namespace

void register_hit_ratio(telemetry::Metrics& metrics, std::string_view cache, std::vector<telemetry::Counter> hits,
                        telemetry::Counter misses) {
  static std::mutex registering;
  const std::lock_guard lock(registering);
  if (has_hit_ratio(metrics, cache)) return;
  const auto ratio = [hits = std::move(hits), misses] {
    double count = 0;
    for (const telemetry::Counter& counter : hits) count += counter.value();
    return count == 0 ? 0 : count / (count + misses.value());
  };
  const PermanentCallback callback{metrics.gauge_callback(
      "cache_hit_ratio", "Fraction of cache lookups since the start that ran no load", {{"cache", cache}}, ratio)};
}

}  // namespace skerry::cache::internal
