// SPDX-License-Identifier: Apache-2.0
//
// An aggregation that a query has several times, as in `sum(x) > 0 or sum(x)` or in several quantiles of the same
// buckets, reads its series once. Its result stays in memory, within the query's limits, until its last use.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "platform/collector/metrics/promql/columns.h"

namespace skerry::platform::collector::promql {

/// Serves the context for as long as it lives.
class RepeatedAggregations {
 public:
  RepeatedAggregations(QueryContext& context, const Node& root);
  ~RepeatedAggregations() { context_.repeated_ = nullptr; }
  RepeatedAggregations(const RepeatedAggregations&) = delete;
  RepeatedAggregations& operator=(const RepeatedAggregations&) = delete;

  /// For any aggregation in the tree.
  void evaluate(const Node& node, const Grid& grid, const Sink& sink);

 private:
  struct Known {
    std::size_t uses_left = 0;
    /// Set once `columns` has the result at these times.
    std::optional<Grid> grid = {};
    std::vector<Column> columns = {};
  };
  void count_uses(const Node& node);

  QueryContext& context_;
  /// By Node::spelling.
  std::map<std::size_t, Known> known_;
};

}  // namespace skerry::platform::collector::promql
