// SPDX-License-Identifier: Apache-2.0
//
// The metrics and log lines of one job. Their label is `name`, because Prometheus uses `job` for the service.
#pragma once

#include <string>

#include "skerry/schedule/runner/decisions.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::schedule::internal {

class JobReporter {
 public:
  JobReporter(telemetry::Metrics& metrics, std::string name);

  /// Call it when the decisions are stored.
  void report(const Decisions& decisions) const;

 private:
  std::string name_;
  telemetry::CounterFamily runs_;
  telemetry::Histogram duration_;
  telemetry::Gauge running_, paused_, last_success_, next_;
};

}  // namespace skerry::schedule::internal
