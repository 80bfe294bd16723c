// SPDX-License-Identifier: Apache-2.0
//
// Evaluates LogQL metric queries. Each range function scans the store once, however many steps there are.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "platform/collector/logs/log_store.h"
#include "platform/collector/logs/loki/logql.h"

namespace skerry::platform::collector {

/// Loki's default limit.
inline constexpr std::size_t kMaxLogSteps = 11'000;
/// The memory for the series of all range functions of a query.
inline constexpr std::size_t kMaxLogSeriesBytes = 128 * 1024 * 1024;

/// The times start, start + step, ...; `count` of them, from 1 to kMaxLogSteps + 1.
struct LogSteps {
  std::int64_t start = 0;
  std::int64_t step = 1;
  std::size_t count = 1;

  std::int64_t at(std::size_t index) const { return start + step * static_cast<std::int64_t>(index); }
};

/// A value for each step, which is NaN where the series has none.
using LogSeries = std::map<LokiLabels, std::vector<double>>;

/// Fails with INVALID_ARGUMENT beyond `max_series` or kMaxLogSeriesBytes. Blocks. Precondition: the query is not a log
/// query.
Result<LogSeries> evaluate_log_metrics(const LogStore& store, const Logql& query, const LogSteps& steps,
                                       std::size_t max_series);

}  // namespace skerry::platform::collector
