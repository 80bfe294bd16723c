// SPDX-License-Identifier: Apache-2.0
//
// The metrics of one upstream. They also cover gRPC calls. Thread-safe.
#pragma once

#include <chrono>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

class UpstreamMetrics {
 public:
  /// The metrics must outlive this.
  UpstreamMetrics(telemetry::Metrics& metrics, std::string service)
      : service_(std::move(service)),
        durations_(metrics.histograms("gateway_upstream_seconds",
                                      "Time from forwarding a request to receiving the upstream response headers",
                                      {"service"})),
        failures_(metrics.counters("gateway_upstream_failures_total",
                                   "Requests that failed without an upstream response, by error code",
                                   {"service", "code"})),
        retries_(metrics.counters("gateway_retries_total", "Retries of upstream requests", {"service"})) {}

  void answered(std::chrono::nanoseconds after) {
    // An upstream without traffic does not use up a series.
    std::call_once(looked_up_, [this] { duration_ = durations_.with({service_}); });
    duration_.observe(after);
  }
  void failed(std::string_view code) const { failures_.with({service_, code}).increment(); }
  void retried() const { retries_.with({service_}).increment(); }

 private:
  const std::string service_;
  const telemetry::HistogramFamily durations_;
  const telemetry::CounterFamily failures_;
  const telemetry::CounterFamily retries_;
  std::once_flag looked_up_;
  telemetry::Histogram duration_;
};

}  // namespace skerry::platform::gateway
