// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/selection.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "platform/collector/metrics/promql/evaluate.h"

namespace skerry::platform::collector::promql {
namespace {

// Ranges are open on the left.
TimeRange range_before(const Grid& ends, std::int64_t length) {
  return {ends.start - length + 1, ends.time(ends.count - 1)};
}

// A sender may have stored any NaN, also one that looks like a handle.
double stored_value(double value) {
  if (!std::isnan(value)) [[likely]]
    return value;
  return is_stale_marker(value) ? kAbsent : kNaN;
}

// Returns the value of a stored sample in the query, with kAbsent for a stale marker.
double value_in_query(QueryContext& context, std::span<const Sample> samples, std::span<const HistogramPtr> histograms,
                      std::size_t index) {
  if (!histograms.empty() && histograms[index] != nullptr) [[unlikely]]
    return context.hold(histograms[index]);
  return stored_value(samples[index].value);
}

template <class Visit>
void read_storage(QueryContext& context, const Node& selector, TimeRange range, const Visit& visit) {
  if (!context.ok()) return;
  const auto visit_in_scope = [&](const Labels& labels, std::span<const Sample> samples,
                                  std::span<const HistogramPtr> histograms) -> Result<> {
    if (!context.proceed(samples.size())) return fail(Error::cancelled("the query has failed"));
    const HistogramScope scope(context);
    visit(labels, samples, histograms);
    return {};
  };
  Result<> read = context.storage().select_within(context.budget(), selector.matchers, range, visit_in_scope);
  if (!read) context.fail_with(std::move(read).error());
}

// `value_of` gets the position of the latest sample.
template <class ValueOf>
void fill_with_latest(std::span<double> column, Grid ends, std::int64_t lookback, std::span<const Sample> samples,
                      const ValueOf& value_of) {
  std::size_t next = 0;
  for (std::size_t i = 0; i < column.size(); ++i) {
    const Timestamp end = ends.time(i);
    while (next < samples.size() && samples[next].time <= end) ++next;
    column[i] = next == 0 || samples[next - 1].time <= end - lookback ? kAbsent : value_of(next - 1);
  }
}

// The steps of a subquery are multiples of its step, whatever the times of the outer query are.
void run_subquery(QueryContext& context, const Node& subquery, TimeRange range, const SampleSink& sink) {
  const std::int64_t step =
      subquery.step > 0 ? subquery.step : std::max<std::int64_t>(context.options().subquery_step.count(), 1);
  Timestamp first = range.from / step * step;
  if (first < range.from) first += step;
  if (first > range.to) return;
  const Grid inner{first, step, static_cast<std::size_t>((range.to - first) / step) + 1};
  // The samples, and the working copy of a function such as quantile_over_time.
  const Reservation reservation = context.reserve(inner.count, inner.count * 2 * sizeof(Sample));
  if (!context.ok()) return;
  std::vector<Sample> samples;
  samples.reserve(inner.count);
  evaluate(context, subquery.children.front(), inner, [&](const Labels& labels, std::span<double> values) {
    samples.clear();
    append_samples(samples, inner, values);
    if (!samples.empty()) sink(labels, samples);
  });
}

}  // namespace

Grid shifted_grid(const QueryContext& context, const Node& node, const Grid& grid) {
  if (node.anchor == Anchor::kNone) return {grid.start - node.offset, grid.step, grid.count};
  Timestamp time = node.at;
  if (node.anchor == Anchor::kStart) time = context.range().from;
  if (node.anchor == Anchor::kEnd) time = context.range().to;
  return {time - node.offset, 0, grid.count};
}

void select_latest(QueryContext& context, const Node& selector, const Grid& grid, Selected selected, const Sink& sink) {
  const Grid ends = shifted_grid(context, selector, grid);
  const std::int64_t lookback = context.options().lookback_delta.count();
  Values column = context.allocate(grid.count, kAbsent);
  const auto visit = [&](const Labels& labels, std::span<const Sample> samples,
                         std::span<const HistogramPtr> histograms) {
    const auto fill = [&](const auto& value_of) { fill_with_latest(column.at, ends, lookback, samples, value_of); };
    if (selected == Selected::kTimestamp) {
      fill([samples](std::size_t at) {
        return is_stale_marker(samples[at].value) ? kAbsent : static_cast<double>(samples[at].time) / 1000;
      });
    } else if (histograms.empty()) {
      fill([samples](std::size_t at) { return stored_value(samples[at].value); });
    } else {
      fill([&](std::size_t at) { return value_in_query(context, samples, histograms, at); });
    }
    if (context.proceed(ends.count) && any_present(column.at)) sink(labels, column.at);
  };
  read_storage(context, selector, range_before(ends, lookback), visit);
}

void select_ranges(QueryContext& context, const Node& node, const Grid& grid, const SampleSink& sink) {
  const TimeRange range = range_before(shifted_grid(context, node, grid), node.range);
  if (node.kind == Node::Kind::kSubquery) return run_subquery(context, node, range, sink);
  const auto is_nan = [](const Sample& sample) { return std::isnan(sample.value); };
  std::vector<Sample> fresh;
  read_storage(context, node, range,
               [&](const Labels& labels, std::span<const Sample> samples, std::span<const HistogramPtr> histograms) {
                 if (!histograms.empty() || std::ranges::any_of(samples, is_nan)) {
                   fresh.clear();
                   for (std::size_t i = 0; i < samples.size(); ++i) {
                     const double value = value_in_query(context, samples, histograms, i);
                     if (is_present(value)) fresh.push_back({samples[i].time, value});
                   }
                   samples = fresh;
                 }
                 if (!samples.empty()) sink(labels, samples);
               });
}

void append_samples(std::vector<Sample>& samples, const Grid& grid, std::span<const double> values) {
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (is_present(values[i])) samples.push_back({grid.time(i), values[i]});
  }
}

}  // namespace skerry::platform::collector::promql
