// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/columns.h"

#include <algorithm>
#include <utility>

namespace skerry::platform::collector::promql {

bool any_present(std::span<const double> values) {
  return std::ranges::any_of(values, [](double value) { return is_present(value); });
}

bool has_histograms(const QueryContext& context, std::span<const Sample> samples) {
  return context.has_seen_histograms() && std::ranges::any_of(samples, is_histogram, &Sample::value);
}

bool has_histograms(const QueryContext& context, std::span<const double> values) {
  return context.has_seen_histograms() && std::ranges::any_of(values, is_histogram);
}

bool drop_histograms(const QueryContext& context, std::span<double> values) {
  if (!has_histograms(context, values)) return false;
  std::ranges::replace_if(values, is_histogram, kAbsent);
  return true;
}

Labels group_of(const Labels& labels, const Grouping& grouping) {
  std::vector<Label> kept;
  kept.reserve(grouping.keep ? grouping.names.size() : labels.size());
  for (const Label& label : labels) {
    const bool listed = std::ranges::find(grouping.names, label.name) != grouping.names.end();
    if (grouping.keep ? listed : !listed && label.name != kMetricNameLabel) kept.push_back(label);
  }
  return Labels(std::move(kept));
}

void ColumnMerger::add(Labels labels, std::span<const double> values) {
  if (!context_.ok() || !any_present(values)) return;
  const auto [column, is_new] = columns_.try_emplace(std::move(labels));
  if (is_new) {
    column->second = context_.copy(values, column->first.memory_bytes());
    order_.push_back(&*column);
    return;
  }
  context_.keep(values);
  std::vector<double>& merged = column->second.at;
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (!is_present(values[i])) continue;
    if (is_present(merged[i])) {
      return context_.fail_with(Error::failed_precondition("the result has several series with the labels {}; {}",
                                                           column->first.to_string(), advice_));
    }
    merged[i] = values[i];
  }
}

void ColumnMerger::flush(const Sink& sink) {
  for (auto* column : order_) {
    if (!context_.proceed(column->second.at.size())) return;
    auto node = columns_.extract(column->first);
    sink(std::move(node.key()), node.mapped().at);
  }
}

}  // namespace skerry::platform::collector::promql
