// SPDX-License-Identifier: Apache-2.0
//
// Parses LogQL, as docs/reference/collector.md describes it. Above its range functions, a metric query has the
// operators and aggregations of PromQL, so it becomes a PromQL expression over their results.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "platform/collector/logs/loki/log_pipeline.h"
#include "platform/collector/logs/loki/log_range.h"
#include "platform/collector/metrics/promql/engine.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxLogqlBytes = 16 * 1024;

struct Logql {
  /// For a log query.
  LogPipeline pipeline = {};
  /// Set for a metric query. Its selectors r0, r1, ... stand for the elements of `ranges`.
  std::optional<promql::Expression> expression = {};
  std::vector<LogRange> ranges = {};
};

/// INVALID_ARGUMENT gives the column and what was expected there.
Result<Logql> parse_logql(std::string_view text);

}  // namespace skerry::platform::collector
