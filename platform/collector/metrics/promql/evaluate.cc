// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/evaluate.h"

#include <algorithm>
#include <utility>

#include "platform/collector/metrics/promql/binary_operators.h"
#include "platform/collector/metrics/promql/functions.h"
#include "platform/collector/metrics/promql/histogram_operators.h"
#include "platform/collector/metrics/promql/repeated_aggregations.h"
#include "platform/collector/metrics/promql/selection.h"

namespace skerry::platform::collector::promql {
namespace {

// Whether all series of the node are known to have the same metric name, or none. They then stay distinct without it.
bool has_one_name(const Node& node) {
  switch (node.kind) {
    case Node::Kind::kSelector:
      return std::ranges::any_of(node.matchers, [](const Matcher& matcher) {
        return matcher.type() == Matcher::Type::kEqual && matcher.name() == kMetricNameLabel;
      });
    case Node::Kind::kCall:
      return !node.function->keeps_name;
    case Node::Kind::kAggregation:
      if (picks_series(node.aggregator)) break;
      return node.aggregator != Aggregator::kCountValues &&
             std::ranges::count(node.grouping.names, kMetricNameLabel) == 0;
    case Node::Kind::kBinary:
      if (node.op == Operator::kOr || !node.included.empty()) return false;
      break;
    default:
      break;
  }
  return std::ranges::all_of(node.children, has_one_name);
}

}  // namespace

void evaluate(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  if (!context.proceed(grid.count)) return;
  switch (node.kind) {
    case Node::Kind::kNumber:
      if (Values values = context.allocate(grid.count, node.number); context.ok()) sink({}, values.at);
      return;
    case Node::Kind::kSelector:
      return select_latest(context, node, grid, Selected::kValue, sink);
    case Node::Kind::kNegation:
      return evaluate_changed(context, node.children.front(), grid, sink, [&](std::span<double> values) {
        for (double& value : values) {
          if (is_present(value))
            value = is_float(value) ? -value : apply_to_histograms(context, Operator::kMultiply, value, -1);
        }
      });
    case Node::Kind::kBinary:
      return evaluate_binary(context, node, grid, sink);
    case Node::Kind::kAggregation:
      return context.repeated().evaluate(node, grid, sink);
    case Node::Kind::kCall:
      return node.function->evaluate(context, node, grid, sink);
    case Node::Kind::kString:
    case Node::Kind::kSubquery:
      return context.fail_with(Error::internal("expected a scalar or an instant vector"));
  }
}

Values evaluate_scalar(QueryContext& context, const Node& node, const Grid& grid) {
  Values result;
  evaluate(context, node, grid, [&](const Labels&, std::span<double> values) { result = context.copy(values); });
  return result;
}

std::vector<Column> collect(QueryContext& context, const Node& node, const Grid& grid) {
  std::vector<Column> columns;
  evaluate(context, node, grid, [&](Labels labels, std::span<double> values) {
    if (!any_present(values)) return;
    Values copied = context.copy(values, labels.memory_bytes());
    columns.push_back({std::move(labels), std::move(copied)});
  });
  if (!context.ok()) return {};
  std::ranges::sort(columns, {}, &Column::labels);
  return columns;
}

void drop_metric_names(QueryContext& context, const Node& source, const Sink& sink,
                       const std::function<void(const Sink&)>& produce) {
  const bool distinct = has_one_name(source);
  ColumnMerger merger(context, "they differ only in their metric names, which this operation drops");
  produce([&](Labels labels, std::span<double> values) {
    labels.set(kMetricNameLabel, "");
    if (distinct) {
      sink(std::move(labels), values);
    } else {
      merger.add(std::move(labels), values);
    }
  });
  merger.flush(sink);
}

void evaluate_changed(QueryContext& context, const Node& source, const Grid& grid, const Sink& sink,
                      const std::function<void(std::span<double>)>& change) {
  drop_metric_names(context, source, sink, [&](const Sink& unnamed) {
    evaluate(context, source, grid, [&](Labels labels, std::span<double> values) {
      change(values);
      unnamed(std::move(labels), values);
    });
  });
}

}  // namespace skerry::platform::collector::promql
