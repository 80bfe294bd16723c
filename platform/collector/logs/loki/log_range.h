// SPDX-License-Identifier: Apache-2.0
//
// LogRange is a range function of LogQL, such as rate or quantile_over_time, which turns lines into series. It scans
// the store once, however many steps there are.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/collector/logs/log_store.h"
#include "platform/collector/logs/loki/log_pipeline.h"

namespace skerry::platform::collector {

/// Loki's default limit.
inline constexpr std::size_t kMaxLogSteps = 11'000;
/// The memory for the series and the unwrapped values of all range functions of a query.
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

/// What the range functions of one query share.
struct LogRangeBudget {
  std::chrono::steady_clock::time_point deadline;
  /// If not null, the query stops soon after another thread sets the flag.
  const std::atomic<bool>* cancelled = nullptr;
  /// The memory that is in use.
  std::size_t bytes = 0;
};

struct LogGrouping {
  bool without = false;
  std::vector<std::string> names = {};
};

struct LogRange {
  struct Unwrap {
    std::string label;
    LabelCondition::Kind conversion = LabelCondition::Kind::kNumber;
    /// The stages after it, which see the error of a conversion.
    LogPipeline filters = {};
  };

  std::string function;
  double quantile = 0;
  LogPipeline pipeline = {};
  std::optional<Unwrap> unwrap = {};
  std::int64_t range = 0;
  std::int64_t offset = 0;
  /// Its own, or that of an aggregation around it that gives the same result when applied to the lines.
  std::optional<LogGrouping> grouping = {};

  /// Fails with INVALID_ARGUMENT beyond kMaxLogSeriesBytes, or if a label cannot be unwrapped. Blocks.
  Result<LogSeries> evaluate(const LogStore& store, const LogSteps& steps, LogRangeBudget& budget) const;
};

}  // namespace skerry::platform::collector
