// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/binary_operators.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "platform/collector/metrics/promql/evaluate.h"
#include "platform/collector/metrics/promql/histogram_operators.h"
#include "platform/collector/metrics/promql/literals.h"

namespace skerry::platform::collector::promql {
namespace {

// A comparison without `bool` keeps or removes samples, and leaves their values and metric names alone.
bool is_filter(const Node& node) { return is_comparison(node.op) && !node.returns_bool; }
bool keeps_names(const Node& node) { return is_filter(node) || is_trim(node.op); }

// Asked once for a column, so that a query on floats does not test each value.
bool has_only_floats(const QueryContext& context, Operator op) {
  return !context.has_seen_histograms() && !is_trim(op);
}

// Precondition: both values are present. A comparison that applies returns 1 or 0.
double apply_to_values(QueryContext& context, Operator op, double left, double right) {
  const bool are_floats = is_float(left) && is_float(right) && !is_trim(op);
  return are_floats ? apply_operator(op, left, right) : apply_to_histograms(context, op, left, right);
}

void evaluate_with_scalar(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  const bool scalar_first = node.children.back().type == ValueType::kVector;
  const Node& source = node.children[scalar_first ? 1 : 0];
  const Values scalar = evaluate_scalar(context, node.children[scalar_first ? 0 : 1], grid);
  const bool filters = is_filter(node);
  const auto change = [&](std::span<double> values) {
    const bool are_floats = has_only_floats(context, node.op);
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (!is_present(values[i])) continue;
      const double left = scalar_first ? scalar.at[i] : values[i];
      const double right = scalar_first ? values[i] : scalar.at[i];
      const double result =
          are_floats ? apply_operator(node.op, left, right) : apply_to_values(context, node.op, left, right);
      values[i] = !filters ? result : (result == 1 ? values[i] : kAbsent);
    }
  };
  if (!keeps_names(node)) return evaluate_changed(context, source, grid, sink, change);
  evaluate(context, source, grid, [&](Labels labels, std::span<double> values) {
    change(values);
    sink(std::move(labels), values);
  });
}

// The steps at which each match group has a series.
class GroupPresence {
 public:
  GroupPresence(QueryContext& context, const Grouping& grouping) : context_(context), grouping_(grouping) {}

  void add(const Labels& labels, std::span<const double> values) {
    auto& [key, group] = *groups_.try_emplace(group_of(labels, grouping_)).first;
    if (group.at.empty()) group = context_.allocate(values.size(), kAbsent, key.memory_bytes());
    for (std::size_t i = 0; i < group.at.size(); ++i) {
      if (is_present(values[i])) group.at[i] = 1;
    }
  }

  // Keeps the values at the steps where the presence of the series' group equals `wanted`.
  void filter(const Labels& labels, std::span<double> values, bool wanted) const {
    const auto group = groups_.find(group_of(labels, grouping_));
    for (std::size_t i = 0; i < values.size(); ++i) {
      if ((group != groups_.end() && is_present(group->second.at[i])) != wanted) values[i] = kAbsent;
    }
  }

 private:
  QueryContext& context_;
  const Grouping& grouping_;
  std::unordered_map<Labels, Values, HashLabels> groups_;
};

void evaluate_and_unless(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  GroupPresence right(context, node.grouping);
  evaluate(context, node.children.back(), grid,
           [&](const Labels& labels, std::span<double> values) { right.add(labels, values); });
  evaluate(context, node.children.front(), grid, [&](Labels labels, std::span<double> values) {
    right.filter(labels, values, node.op == Operator::kAnd);
    sink(std::move(labels), values);
  });
}

void evaluate_or(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  GroupPresence left(context, node.grouping);
  ColumnMerger merger(context, "both operands of 'or' have them");
  evaluate(context, node.children.front(), grid, [&](Labels labels, std::span<double> values) {
    left.add(labels, values);
    merger.add(std::move(labels), values);
  });
  evaluate(context, node.children.back(), grid, [&](Labels labels, std::span<double> values) {
    left.filter(labels, values, false);
    merger.add(std::move(labels), values);
  });
  merger.flush(sink);
}

// A hash join: it indexes the "one" side by match group, and streams the "many" side past it.
class VectorJoin {
 public:
  VectorJoin(QueryContext& context, const Node& node, const Grid& grid)
      : context_(context),
        node_(node),
        grid_(grid),
        swapped_(node.cardinality == Cardinality::kOneToMany),
        merger_(context, "add labels to group_left or group_right, or aggregate the operands") {}

  void run(const Sink& sink);

 private:
  struct Partner {
    Column column;
    /// In one-to-one matching, the steps at which a series has already matched.
    std::vector<bool> taken;
  };

  void find_duplicates();
  void join(const Labels& labels, std::span<const double> values);
  void combine(std::span<const double> values, Partner& partner);
  Labels result_labels(const Labels& many, const Labels& one) const;

  QueryContext& context_;
  const Node& node_;
  const Grid& grid_;
  const bool swapped_;
  std::unordered_map<Labels, std::vector<Partner>, HashLabels> partners_;
  /// For each step, two series of the "one" side that are in the same match group. Empty if there are none at all.
  std::vector<std::pair<const Labels*, const Labels*>> duplicates_;
  Values result_;
  ColumnMerger merger_;
};

void VectorJoin::run(const Sink& sink) {
  for (Column& column : collect(context_, node_.children[swapped_ ? 0 : 1], grid_)) {
    auto& [key, group] = *partners_.try_emplace(group_of(column.labels, node_.grouping)).first;
    context_.extend(column.values, kHeldSeriesBytes + grid_.count / 8 + (group.empty() ? key.memory_bytes() : 0));
    if (!context_.ok()) return;
    group.push_back({std::move(column), std::vector<bool>(grid_.count)});
  }
  find_duplicates();
  result_ = context_.allocate(grid_.count, kAbsent);
  evaluate(context_, node_.children[swapped_ ? 1 : 0], grid_,
           [&](const Labels& labels, std::span<double> values) { join(labels, values); });
  partners_.clear();
  merger_.flush(sink);
}

void VectorJoin::find_duplicates() {
  for (const auto& [key, group] : partners_) {
    for (std::size_t i = 0; group.size() > 1 && i < grid_.count; ++i) {
      const Labels* first = nullptr;
      for (const Partner& partner : group) {
        if (!is_present(partner.column.values.at[i])) continue;
        if (first != nullptr) {
          duplicates_.resize(grid_.count);
          duplicates_[i] = {first, &partner.column.labels};
          break;
        }
        first = &partner.column.labels;
      }
    }
  }
}

void VectorJoin::join(const Labels& labels, std::span<const double> values) {
  // As in Prometheus, duplicates are an error whenever the other side is not empty, even if nothing matches them.
  for (std::size_t i = 0; i < duplicates_.size(); ++i) {
    const auto [first, second] = duplicates_[i];
    if (first == nullptr || !is_present(values[i])) continue;
    return context_.fail_with(Error::failed_precondition(
        "many-to-many matching is not allowed: {} and {} on the {} side are both in the match group {}; aggregate "
        "that side, or match on more labels",
        series_text(*first), series_text(*second), swapped_ ? "left" : "right",
        group_of(*first, node_.grouping).to_string()));
  }
  const auto group = partners_.find(group_of(labels, node_.grouping));
  if (group == partners_.end()) return;
  for (Partner& partner : group->second) {
    if (!context_.proceed(values.size())) return;
    combine(values, partner);
    merger_.add(result_labels(labels, partner.column.labels), result_.at);
  }
}

void VectorJoin::combine(std::span<const double> values, Partner& partner) {
  const std::span<const double> others = partner.column.values.at;
  const std::span<const double> left = swapped_ ? others : values;
  const std::span<const double> right = swapped_ ? values : others;
  const bool filters = is_filter(node_);
  const bool are_floats = has_only_floats(context_, node_.op);
  for (std::size_t i = 0; i < values.size(); ++i) {
    result_.at[i] = kAbsent;
    if (!is_present(left[i]) || !is_present(right[i])) continue;
    const double result = are_floats ? apply_operator(node_.op, left[i], right[i])
                                     : apply_to_values(context_, node_.op, left[i], right[i]);
    result_.at[i] = !filters ? result : (result == 1 ? left[i] : kAbsent);
    if (node_.cardinality != Cardinality::kOneToOne) continue;
    if (partner.taken[i]) {
      return context_.fail_with(Error::failed_precondition(
          "several series on the left side are in the match group {}; many-to-one matching needs group_left",
          group_of(partner.column.labels, node_.grouping).to_string()));
    }
    partner.taken[i] = true;
  }
}

Labels VectorJoin::result_labels(const Labels& many, const Labels& one) const {
  const bool one_to_one = node_.cardinality == Cardinality::kOneToOne;
  Labels labels = one_to_one && node_.grouping.keep ? group_of(many, node_.grouping) : many;
  if (one_to_one && !node_.grouping.keep) {
    for (const std::string& name : node_.grouping.names) labels.set(name, "");
  }
  if (!keeps_names(node_)) labels.set(kMetricNameLabel, "");
  for (const std::string& name : node_.included) labels.set(name, one.get(name));
  return labels;
}

}  // namespace

double apply_operator(Operator op, double left, double right) {
  switch (op) {
    case Operator::kAdd:
      return left + right;
    case Operator::kSubtract:
      return left - right;
    case Operator::kMultiply:
      return left * right;
    case Operator::kDivide:
      return left / right;
    case Operator::kModulo:
      return std::fmod(left, right);
    case Operator::kPower:
      return std::pow(left, right);
    case Operator::kAtan2:
      return std::atan2(left, right);
    case Operator::kEqual:
      return left == right ? 1 : 0;
    case Operator::kNotEqual:
      return left != right ? 1 : 0;
    case Operator::kLess:
      return left < right ? 1 : 0;
    case Operator::kLessOrEqual:
      return left <= right ? 1 : 0;
    case Operator::kGreater:
      return left > right ? 1 : 0;
    case Operator::kGreaterOrEqual:
      return left >= right ? 1 : 0;
    default:
      return kNaN;
  }
}

void evaluate_binary(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  if (node.op == Operator::kOr) return evaluate_or(context, node, grid, sink);
  if (is_set_operator(node.op)) return evaluate_and_unless(context, node, grid, sink);
  if (std::ranges::count(node.children, ValueType::kScalar, &Node::type) > 0) {
    return evaluate_with_scalar(context, node, grid, sink);
  }
  VectorJoin(context, node, grid).run(sink);
}

}  // namespace skerry::platform::collector::promql
