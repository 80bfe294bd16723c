// SPDX-License-Identifier: Apache-2.0
//
// Metrics of the async runtime: workers, live and started tasks, panics, stalls, and calls queued for the blocking
// pool. Process metrics (CPU time, memory, file descriptors) need no call: Metrics includes them by default.
//
//   const std::vector<MetricCallback> runtime_metrics = add_runtime_metrics(telemetry.metrics(), Runtime::current());
#pragma once

#include <vector>

#include "skerry/telemetry/metrics.h"

namespace skerry {
class Runtime;
}

namespace skerry::telemetry {

/// Registers skerry_runtime_workers, skerry_runtime_tasks, skerry_runtime_tasks_started_total,
/// skerry_runtime_panics_total, skerry_runtime_stalls_total and skerry_runtime_blocking_queued. Call once per Metrics,
/// and destroy the returned callbacks before `runtime` and `metrics`.
[[nodiscard]] std::vector<MetricCallback> add_runtime_metrics(Metrics& metrics, Runtime& runtime);

}  // namespace skerry::telemetry
