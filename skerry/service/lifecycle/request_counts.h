// SPDX-License-Identifier: Apache-2.0
//
// Counts a service's requests and errors for gray releases. The counts come from the metrics that the servers record
// anyway, so they cost a request nothing.
#pragma once

#include <vector>

#include "skerry/config/subscriber.h"
#include "skerry/telemetry/internal/request_kinds.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::internal {

/// Errors are the HTTP statuses 5xx and 429 and the corresponding gRPC codes. Probes do not count.
config::RequestCounts count_requests(const std::vector<telemetry::MetricSnapshot>& metrics);

}  // namespace skerry::internal
