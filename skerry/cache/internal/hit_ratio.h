// SPDX-License-Identifier: Apache-2.0
//
// The gauge cache_hit_ratio. It is computed when the metrics are collected, so it costs a lookup nothing.
#pragma once

#include <string_view>
#include <vector>

#include "skerry/telemetry/metrics.h"

namespace skerry::cache::internal {

/// Like the counters, the series is shared by the caches of one name and lasts as long as `metrics`. Thread-safe.
void register_hit_ratio(telemetry::Metrics& metrics, std::string_view cache, std::vector<telemetry::Counter> hits,
                        telemetry::Counter misses);

}  // namespace skerry::cache::internal
