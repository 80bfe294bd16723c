// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/repeated_aggregations.h"

#include <algorithm>
#include <utility>

#include "platform/collector/metrics/promql/aggregations.h"

namespace skerry::platform::collector::promql {

RepeatedAggregations::RepeatedAggregations(QueryContext& context, const Node& root) : context_(context) {
  count_uses(root);
  context_.repeated_ = this;
}

// What is inside a repetition is not evaluated again.
void RepeatedAggregations::count_uses(const Node& node) {
  if (node.spelling != 0 && ++known_[node.spelling].uses_left > 1) return;
  for (const Node& child : node.children) count_uses(child);
}

void RepeatedAggregations::evaluate(const Node& node, const Grid& grid, const Sink& sink) {
  Known& known = known_[node.spelling];
  if (known.uses_left > 0) --known.uses_left;
  if (!known.grid && known.uses_left > 0) {
    evaluate_aggregation(context_, node, grid, [&](Labels labels, std::span<double> values) {
      Values copied = context_.copy(values, labels.memory_bytes());
      known.columns.push_back({std::move(labels), std::move(copied)});
    });
    known.grid = grid;
  }
  // A subquery has other times.
  if (known.grid == grid) {
    // The sink may overwrite the values.
    Values lent = context_.allocate(grid.count, kAbsent);
    for (const Column& column : known.columns) {
      if (!context_.proceed(grid.count)) break;
      std::ranges::copy(column.values.at, lent.at.begin());
      const HistogramScope scope(context_);
      sink(column.labels, lent.at);
    }
  } else {
    evaluate_aggregation(context_, node, grid, sink);
  }
  if (known.uses_left == 0) known = {};
}

}  // namespace skerry::platform::collector::promql
