// SPDX-License-Identifier: Apache-2.0
//
// Evaluates LogQL metric queries: first the range functions, and then the PromQL expression over their series.
#pragma once

#include <atomic>
#include <cstddef>
#include <vector>

#include "platform/collector/logs/loki/logql.h"

namespace skerry::platform::collector {

/// The memory for the operators and aggregations of a query, and for its result.
inline constexpr std::size_t kMaxLogExpressionBytes = 256 * 1024 * 1024;

/// The time of each sample is the index of its step. Fails with INVALID_ARGUMENT beyond a limit or if the series do not
/// suit an operator, and with DEADLINE_EXCEEDED after kLogQueryTimeout. Blocks. Precondition: it is a metric query.
Result<std::vector<promql::Series>> evaluate_log_metrics(const LogStore& store, const Logql& query,
                                                         const LogSteps& steps,
                                                         const std::atomic<bool>* cancelled = nullptr);

}  // namespace skerry::platform::collector
