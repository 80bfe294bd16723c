// SPDX-License-Identifier: Apache-2.0
//
// Parses the part of LogQL that docs/operate/observability/logs.md lists: log queries, and metric queries that count
// lines.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/logs/loki/log_pipeline.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxLogqlBytes = 16 * 1024;
/// The limit on the operators, functions and parentheses of a query, and so on its depth.
inline constexpr std::size_t kMaxLogqlNodes = 64;

struct Logql {
  enum class Kind : std::uint8_t { kLogs, kNumber, kVector, kRange, kAggregation, kBinary };
  Kind kind = Kind::kLogs;
  /// The function of kRange or kAggregation, or the operator of kBinary.
  std::string name = {};
  /// The value of kNumber and kVector, or the k of topk and bottomk.
  double number = 0;
  /// For kLogs and kRange.
  LogPipeline pipeline = {};
  std::int64_t range = 0;
  std::int64_t offset = 0;
  /// The labels that kAggregation keeps, or drops if `without`.
  std::vector<std::string> grouping = {};
  bool without = false;
  std::vector<Logql> operands = {};
};

/// INVALID_ARGUMENT gives the column and what was expected there.
Result<Logql> parse_logql(std::string_view text);

}  // namespace skerry::platform::collector
