// SPDX-License-Identifier: Apache-2.0
//
// The engine evaluates one series at a time over all steps of a query. Such a series is a column: its labels, and one
// value for each step. Columns stream from the selectors through the operators, so `sum(rate(x[5m]))` holds one column
// of input and one for each group, however many series it reads. A scalar is a single column without labels.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <span>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "platform/collector/metrics/promql/node.h"
#include "platform/collector/metrics/promql/query_context.h"

namespace skerry::platform::collector::promql {

inline constexpr double kNaN = std::numeric_limits<double>::quiet_NaN();
inline constexpr double kInfinity = std::numeric_limits<double>::infinity();

bool any_present(std::span<const double> values);
bool has_histograms(const QueryContext& context, std::span<const Sample> samples);
bool has_histograms(const QueryContext& context, std::span<const double> values);
/// Replaces the histograms by kAbsent. Returns whether there were any.
bool drop_histograms(const QueryContext& context, std::span<double> values);

/// The times at which an expression is evaluated.
struct Grid {
  Timestamp start = 0;
  std::int64_t step = 1;
  std::size_t count = 1;

  Timestamp time(std::size_t index) const { return start + static_cast<std::int64_t>(index) * step; }
  bool operator==(const Grid&) const = default;
};

/// Receives a column, and may overwrite its values. The columns of one expression have distinct labels. A sink may run
/// inside the storage's visitor, so it must not evaluate expressions. The histograms among the values are valid only
/// during the call, unless the sink copies or keeps them through the context.
using Sink = std::function<void(Labels labels, std::span<double> values)>;

struct Column {
  Labels labels;
  Values values;
};

/// Returns the labels that identify the group of a series.
Labels group_of(const Labels& labels, const Grouping& grouping);

/// Joins columns with equal labels, for operations that change labels. Fails the query if two of them have a value at
/// the same step.
class ColumnMerger {
 public:
  /// `advice` completes the error message, and must outlive the merger.
  ColumnMerger(QueryContext& context, std::string_view advice) : context_(context), advice_(advice) {}

  void add(Labels labels, std::span<const double> values);
  /// Passes on the columns in the order in which they were first added. Call it once.
  void flush(const Sink& sink);

 private:
  QueryContext& context_;
  const std::string_view advice_;
  std::unordered_map<Labels, Values, HashLabels> columns_;
  std::vector<std::pair<const Labels, Values>*> order_;
};

}  // namespace skerry::platform::collector::promql
