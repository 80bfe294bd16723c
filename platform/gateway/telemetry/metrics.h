// SPDX-License-Identifier: Apache-2.0
//
// The gateway's metrics. Unlike http_server_request_duration_seconds, which every HTTP server records by route and
// status, they cover gRPC calls and the upstream side.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

/// Label for requests that match no route.
inline constexpr std::string_view kNoRoute = "none";

class GatewayMetrics {
 public:
  /// The metrics must outlive this.
  explicit GatewayMetrics(telemetry::Metrics& metrics)
      : requests_(metrics.counters("gateway_requests_total", "Requests handled, by route and response status",
                                   {"route", "status"})),
        upstream_(metrics.histograms("gateway_upstream_seconds",
                                     "Time from forwarding a request to receiving the upstream response headers",
                                     {"service"})),
        failures_(metrics.counters("gateway_upstream_failures_total",
                                   "Requests that failed without an upstream response, by error code",
                                   {"service", "code"})),
        retries_(metrics.counters("gateway_retries_total", "Retries of upstream requests", {"service"})),
        in_flight_(metrics.gauge("gateway_requests_in_flight", "Requests currently in flight")) {}

  void answered(std::string_view route, int status) const {
    requests_.with({route, std::to_string(status)}).increment();
  }
  void upstream_answered(std::string_view service, std::chrono::nanoseconds after) const {
    upstream_.with({service}).observe(after);
  }
  void upstream_failed(std::string_view service, std::string_view code) const {
    failures_.with({service, code}).increment();
  }
  void retried(std::string_view service) const { retries_.with({service}).increment(); }
  telemetry::Gauge in_flight() const { return in_flight_; }

 private:
  telemetry::CounterFamily requests_;
  telemetry::HistogramFamily upstream_;
  telemetry::CounterFamily failures_;
  telemetry::CounterFamily retries_;
  telemetry::Gauge in_flight_;
};

}  // namespace skerry::platform::gateway
