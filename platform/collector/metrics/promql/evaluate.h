// SPDX-License-Identifier: Apache-2.0
//
// Evaluates the nodes of a syntax tree. Errors go to the context; after an error, the results are incomplete.
#pragma once

#include <functional>
#include <vector>

#include "platform/collector/metrics/promql/columns.h"

namespace skerry::platform::collector::promql {

/// Evaluates a scalar or an instant vector.
void evaluate(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink);

Values evaluate_scalar(QueryContext& context, const Node& node, const Grid& grid);

/// Returns the columns that have values, sorted by their labels.
std::vector<Column> collect(QueryContext& context, const Node& node, const Grid& grid);

/// Calls `produce`, and passes its columns on to `sink` without their metric names. The columns must have the labels of
/// `source`.
void drop_metric_names(QueryContext& context, const Node& source, const Sink& sink,
                       const std::function<void(const Sink&)>& produce);

/// Evaluates `source`, lets `change` overwrite the values of each column, and drops the metric names.
void evaluate_changed(QueryContext& context, const Node& source, const Grid& grid, const Sink& sink,
                      const std::function<void(std::span<double>)>& change);

}  // namespace skerry::platform::collector::promql
