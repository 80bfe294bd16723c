// SPDX-License-Identifier: Apache-2.0
//
// Reads the process's CPU time, memory and file descriptors from /proc/self, under the standard Prometheus names.
#pragma once

#include <vector>

#include "skerry/telemetry/metrics.h"

namespace skerry::telemetry::internal {

void append_process_metrics(std::vector<MetricSnapshot>& snapshots);

}  // namespace skerry::telemetry::internal
