// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <utility>

#include "platform/collector/metrics/promql/evaluate.h"
#include "platform/collector/metrics/promql/functions.h"
#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/metrics/promql/statistics.h"

namespace skerry::platform::collector::promql {
namespace {

constexpr std::string_view kBucketLabel = "le";

/// The number of observations up to a bound.
struct Bucket {
  double bound;
  double count;
};

using BucketColumns = std::multimap<double, Values>;
/// Receives a step and its buckets, which are not empty and have distinct bounds in ascending order.
using HistogramFunction = std::function<double(std::size_t step, std::span<Bucket> buckets)>;

std::map<Labels, BucketColumns> collect_histograms(QueryContext& context, const Node& source, const Grid& grid) {
  std::map<Labels, BucketColumns> histograms;
  for (Column& column : collect(context, source, grid)) {
    const std::optional<double> bound = parse_float(column.labels.get(kBucketLabel));
    if (!bound || std::isnan(*bound)) {
      context.warn("ignored series without a number in the label le; keep le when you aggregate buckets");
      continue;
    }
    column.labels.set(kBucketLabel, "");
    histograms[std::move(column.labels)].emplace(*bound, std::move(column.values));
  }
  return histograms;
}

void map_histograms(QueryContext& context, const Node& source, const Grid& grid, const Sink& sink,
                    const HistogramFunction& function) {
  Values result = context.allocate(grid.count, kAbsent);
  std::vector<Bucket> buckets;
  drop_metric_names(context, source, sink, [&](const Sink& unnamed) {
    for (const auto& [labels, columns] : collect_histograms(context, source, grid)) {
      if (!context.proceed(columns.size() * grid.count)) return;
      for (std::size_t i = 0; i < grid.count; ++i) {
        buckets.clear();
        for (const auto& [bound, counts] : columns) {
          if (!is_present(counts.at[i])) continue;
          // "1" and "1.0" are the same bound.
          if (buckets.empty() || buckets.back().bound != bound) buckets.push_back({bound, 0});
          buckets.back().count += counts.at[i];
        }
        result.at[i] = buckets.empty() ? kAbsent : function(i, buckets);
      }
      unnamed(labels, result.at);
    }
  });
}

// Makes the counts non-decreasing. Returns whether one of them fell by more than a rounding error.
bool make_monotonic(std::span<Bucket> buckets) {
  constexpr double kRoundingError = 1e-12;
  bool fell = false;
  for (std::size_t i = 1; i < buckets.size(); ++i) {
    const double below = buckets[i - 1].count;
    double& count = buckets[i].count;
    if (std::abs(count - below) < kRoundingError * (std::abs(count) + std::abs(below))) count = below;
    if (count < below) {
      count = below;
      fell = true;
    }
  }
  return fell;
}

// Assumes that observations are spread evenly within a bucket, and that the lowest bucket starts at zero.
double bucket_quantile(double quantile, std::span<const Bucket> buckets) {
  if (std::isnan(quantile)) return kNaN;
  if (quantile < 0) return -kInfinity;
  if (quantile > 1) return kInfinity;
  if (buckets.size() < 2 || buckets.back().bound != kInfinity || buckets.back().count == 0) return kNaN;
  const double rank = quantile * buckets.back().count;
  Bucket below = {0, 0};
  for (const Bucket& bucket : buckets.first(buckets.size() - 1)) {
    if (bucket.count >= rank) {
      if (&bucket == buckets.data() && bucket.bound <= 0) return bucket.bound;
      return below.bound + (bucket.bound - below.bound) * ((rank - below.count) / (bucket.count - below.count));
    }
    below = bucket;
  }
  return below.bound;
}

// The estimated number of observations up to `value`, under the assumptions of bucket_quantile.
double rank_of(double value, std::span<const Bucket> buckets) {
  Bucket below = {buckets.front().bound > 0 ? 0 : -kInfinity, 0};
  for (const Bucket& bucket : buckets) {
    if (value <= below.bound) break;
    if (value < bucket.bound) {
      if (below.bound == -kInfinity) return bucket.count;
      return below.count + (bucket.count - below.count) * (value - below.bound) / (bucket.bound - below.bound);
    }
    below = bucket;
  }
  return below.count;
}

double bucket_fraction(double lower, double upper, std::span<const Bucket> buckets) {
  const double total = buckets.back().count;
  if (buckets.back().bound != kInfinity || total == 0 || std::isnan(lower) || std::isnan(upper)) return kNaN;
  if (lower >= upper) return 0;
  return (std::min(rank_of(upper, buckets), total) - std::min(rank_of(lower, buckets), total)) / total;
}

void call_histogram_quantile(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  const Values quantiles = evaluate_scalar(context, call.children[0], grid);
  check_quantiles(context, quantiles.at);
  bool repaired = false;
  map_histograms(context, call.children[1], grid, sink, [&](std::size_t step, std::span<Bucket> buckets) {
    repaired = make_monotonic(buckets) || repaired;
    return bucket_quantile(quantiles.at[step], buckets);
  });
  if (repaired) context.inform("histogram_quantile raised bucket counts that were lower than those of smaller buckets");
}

void call_histogram_fraction(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  const Values lower = evaluate_scalar(context, call.children[0], grid);
  const Values upper = evaluate_scalar(context, call.children[1], grid);
  map_histograms(context, call.children[2], grid, sink, [&](std::size_t step, std::span<Bucket> buckets) {
    return bucket_fraction(lower.at[step], upper.at[step], buckets);
  });
}

// These functions skip float samples, and the storage has no others. Dashboards use them with an `or` fallback.
void call_on_native_histograms(QueryContext& context, const Node& call, const Grid& grid, const Sink&) {
  evaluate(context, call.children.front(), grid, [](const Labels&, std::span<double>) {});
}

constexpr auto kHistogramFunctions = std::to_array<Function>({
    {"histogram_avg", "v", call_on_native_histograms},
    {"histogram_count", "v", call_on_native_histograms},
    {"histogram_fraction", "ssv", call_histogram_fraction},
    {"histogram_quantile", "sv", call_histogram_quantile},
    {"histogram_stddev", "v", call_on_native_histograms},
    {"histogram_stdvar", "v", call_on_native_histograms},
    {"histogram_sum", "v", call_on_native_histograms},
});

}  // namespace

std::span<const Function> histogram_functions() { return kHistogramFunctions; }

}  // namespace skerry::platform::collector::promql
