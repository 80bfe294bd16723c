// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/aggregations.h"

#include <algorithm>
#include <concepts>
#include <map>
#include <memory>
#include <utility>

#include "platform/collector/metrics/promql/evaluate.h"
#include "platform/collector/metrics/promql/histogram_operators.h"
#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/metrics/promql/statistics.h"
#include "platform/collector/storage/allocation.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector::promql {
namespace {

void inform_of_ignored_histograms(QueryContext& context) {
  context.inform("ignored histograms in an aggregation that applies only to floats");
}

// The totals of a group's histograms at each step.
class GroupHistograms {
 public:
  void add(QueryContext& context, HistogramTotal::Kind kind, std::span<const double> values, Values& account) {
    if (totals_.empty()) context.extend(account, allocated_bytes(values.size() * sizeof(Total)));
    totals_.resize(values.size());
    for (std::size_t i = 0; i < values.size() && context.ok(); ++i) {
      if (!is_histogram(values[i])) continue;
      auto& [total, bytes] = totals_[i];
      if (total == nullptr) total = std::make_unique<HistogramTotal>(kind);
      total->add(context, context.histogram(values[i]));
      const std::size_t needed = std::max(bytes, total->memory_bytes());
      context.extend(account, needed - std::exchange(bytes, needed));
    }
  }

  // `values` has the results for the floats.
  void put_into(QueryContext& context, std::span<double> values) {
    for (std::size_t i = 0; i < totals_.size(); ++i) {
      if (totals_[i].total == nullptr) continue;
      if (is_present(values[i])) context.warn("ignored a mix of floats and histograms in an aggregation");
      values[i] = is_present(values[i]) ? kAbsent : std::move(*totals_[i].total).result(context);
    }
  }

 private:
  struct Total {
    std::unique_ptr<HistogramTotal> total;
    /// What it has taken from the budget.
    std::size_t bytes = 0;
  };
  std::vector<Total> totals_;
};

template <class Statistic>
void accumulate(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  constexpr bool kOnlyCounts = std::same_as<Statistic, Count> || std::same_as<Statistic, Presence>;
  constexpr bool kAdds = std::same_as<Statistic, Sum> || std::same_as<Statistic, Mean>;
  constexpr auto kKind = std::same_as<Statistic, Sum> ? HistogramTotal::Kind::kSum : HistogramTotal::Kind::kMean;
  struct Group {
    Values values;
    Reservation reservation;
    std::vector<Statistic> statistics;
    GroupHistograms histograms;
  };
  std::unordered_map<Labels, Group, HashLabels> groups;
  evaluate(context, node.children.back(), grid, [&](const Labels& labels, std::span<double> values) {
    auto& [key, group] = *groups.try_emplace(group_of(labels, node.grouping)).first;
    if (group.statistics.empty()) {
      group.values = context.allocate(grid.count, kAbsent, key.memory_bytes());
      const std::size_t bytes = grid.count * sizeof(Statistic);
      group.reservation = context.reserve(bytes / sizeof(Sample), allocated_bytes(bytes));
      if (!context.ok()) return;
      group.statistics.resize(grid.count);
    }
    if (!kOnlyCounts && has_histograms(context, values)) {
      kAdds ? group.histograms.add(context, kKind, values, group.values) : inform_of_ignored_histograms(context);
      drop_histograms(context, values);
    }
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (!is_present(values[i])) continue;
      group.statistics[i].add(values[i]);
      group.values.at[i] = 0;
    }
  });
  while (!groups.empty() && context.proceed(grid.count)) {
    auto entry = groups.extract(groups.begin());
    Group& group = entry.mapped();
    for (std::size_t i = 0; i < grid.count; ++i) {
      if (is_present(group.values.at[i])) group.values.at[i] = group.statistics[i].result();
    }
    const HistogramScope scope(context);
    group.histograms.put_into(context, group.values.at);
    sink(std::move(entry.key()), group.values.at);
  }
}

std::map<Labels, std::vector<Column>> collect_groups(QueryContext& context, const Node& node, const Grid& grid) {
  std::map<Labels, std::vector<Column>> groups;
  for (Column& column : collect(context, node.children.back(), grid)) {
    if (node.aggregator != Aggregator::kLimitk && drop_histograms(context, column.values.at)) {
      inform_of_ignored_histograms(context);
    }
    auto& [key, members] = *groups.try_emplace(group_of(column.labels, node.grouping)).first;
    if (members.empty()) context.extend(column.values, kHeldSeriesBytes + key.memory_bytes());
    if (!context.ok()) return {};
    members.push_back(std::move(column));
  }
  return groups;
}

void aggregate_quantile(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  const Values quantiles = evaluate_scalar(context, node.children.front(), grid);
  check_quantiles(context, quantiles.at);
  Values result = context.allocate(grid.count, kAbsent);
  std::vector<double> present;
  for (const auto& [labels, members] : collect_groups(context, node, grid)) {
    for (std::size_t i = 0; i < grid.count; ++i) {
      if (!context.proceed(members.size())) return;
      present.clear();
      for (const Column& member : members) {
        if (is_present(member.values.at[i])) present.push_back(member.values.at[i]);
      }
      result.at[i] = present.empty() ? kAbsent : quantile_of(quantiles.at[i], present);
    }
    sink(labels, result.at);
  }
}

// Among equal values, the series whose labels sort first wins. To limitk, all values are equal.
void aggregate_top(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  const Values limits = evaluate_scalar(context, node.children.front(), grid);
  if (std::ranges::any_of(limits.at, [](double limit) { return std::isnan(limit); })) {
    return context.fail_with(Error::failed_precondition("the first argument of topk, bottomk or limitk is NaN"));
  }
  using Candidate = std::pair<double, Column*>;
  const auto better = [descending = node.aggregator == Aggregator::kTopk](const Candidate& a, const Candidate& b) {
    if (ranks_before(a.first, b.first, descending)) return true;
    return !ranks_before(b.first, a.first, descending) && a.second < b.second;
  };
  std::vector<Candidate> candidates;
  for (auto& [labels, members] : collect_groups(context, node, grid)) {
    for (std::size_t i = 0; i < grid.count; ++i) {
      if (!context.proceed(members.size())) return;
      candidates.clear();
      for (Column& member : members) {
        const double value = member.values.at[i];
        if (is_present(value)) candidates.emplace_back(node.aggregator == Aggregator::kLimitk ? 0 : value, &member);
      }
      const double kept = std::clamp(limits.at[i], 0.0, static_cast<double>(candidates.size()));
      const auto cut = candidates.begin() + static_cast<std::ptrdiff_t>(kept);
      std::partial_sort(candidates.begin(), cut, candidates.end(), better);
      for (auto loser = cut; loser != candidates.end(); ++loser) loser->second->values.at[i] = kAbsent;
    }
    // An instant query returns the winners in the order of their rank.
    if (grid.count > 1) {
      candidates.clear();
      for (Column& member : members) candidates.emplace_back(0, &member);
    }
    for (const auto& [value, member] : candidates) {
      if (context.ok() && any_present(member->values.at)) sink(std::move(member->labels), member->values.at);
    }
  }
}

void count_values(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  const std::string& name = node.children.front().text;
  if (name.empty() || !is_utf8(name)) {
    return context.fail_with(Error::failed_precondition("invalid label name '{}' in count_values", name));
  }
  Grouping grouping = node.grouping;
  if (grouping.keep) grouping.names.push_back(name);
  std::unordered_map<Labels, Values, HashLabels> groups;
  evaluate(context, node.children.back(), grid, [&](Labels labels, std::span<double> values) {
    Values* counts = nullptr;
    std::uint64_t counted_bits = kStaleMarkerBits;
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (!is_present(values[i])) continue;
      if (const auto bits = std::bit_cast<std::uint64_t>(values[i]); std::exchange(counted_bits, bits) != bits) {
        labels.set(name, is_float(values[i]) ? format_float(values[i]) : histogram_text(context.histogram(values[i])));
        auto& [key, group] = *groups.try_emplace(group_of(labels, grouping)).first;
        if (group.at.empty()) group = context.allocate(grid.count, kAbsent, key.memory_bytes());
        counts = &group;
        if (!context.ok()) return;
      }
      counts->at[i] = is_present(counts->at[i]) ? counts->at[i] + 1 : 1;
    }
  });
  for (auto& [labels, counts] : groups) {
    if (context.proceed(grid.count)) sink(labels, counts.at);
  }
}

}  // namespace

void evaluate_aggregation(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink) {
  switch (node.aggregator) {
    case Aggregator::kSum:
      return accumulate<Sum>(context, node, grid, sink);
    case Aggregator::kAvg:
      return accumulate<Mean>(context, node, grid, sink);
    case Aggregator::kMin:
      return accumulate<Minimum>(context, node, grid, sink);
    case Aggregator::kMax:
      return accumulate<Maximum>(context, node, grid, sink);
    case Aggregator::kCount:
      return accumulate<Count>(context, node, grid, sink);
    case Aggregator::kGroup:
      return accumulate<Presence>(context, node, grid, sink);
    case Aggregator::kStddev:
      return accumulate<StandardDeviation>(context, node, grid, sink);
    case Aggregator::kStdvar:
      return accumulate<Variance>(context, node, grid, sink);
    case Aggregator::kQuantile:
      return aggregate_quantile(context, node, grid, sink);
    case Aggregator::kTopk:
    case Aggregator::kBottomk:
    case Aggregator::kLimitk:
      return aggregate_top(context, node, grid, sink);
    case Aggregator::kCountValues:
      return count_values(context, node, grid, sink);
  }
}

}  // namespace skerry::platform::collector::promql
