// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <utility>

#include "platform/collector/metrics/promql/evaluate.h"
#include "platform/collector/metrics/promql/functions.h"
#include "platform/collector/metrics/promql/histogram_estimates.h"
#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/metrics/promql/statistics.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector::promql {
namespace {

constexpr std::string_view kBucketLabel = "le";

/// The number of observations up to a bound.
struct Bucket {
  double bound;
  double count;
};

/// The series whose labels differ only in `le`.
struct HistogramColumns {
  std::multimap<double, Values> buckets;
  /// The results for the native histograms in the series without `le`. Empty if it has none.
  Values native;
};

struct HistogramFunction {
  /// Receives a step and its buckets, which are not empty and have distinct bounds in ascending order.
  std::function<double(std::size_t step, std::span<Bucket> buckets)> of_classic;
  std::function<double(std::size_t step, const NativeHistogram& histogram)> of_native;
};

// Native histograms are reduced to their results at once, so that they need not stay in memory.
std::map<Labels, HistogramColumns> collect_histograms(QueryContext& context, const Node& source, const Grid& grid,
                                                      const HistogramFunction& function) {
  std::map<Labels, HistogramColumns> histograms;
  evaluate(context, source, grid, [&](Labels labels, std::span<double> values) {
    if (has_histograms(context, values)) {
      Values results = context.allocate(grid.count, kAbsent, labels.memory_bytes());
      for (std::size_t i = 0; i < values.size() && context.ok(); ++i) {
        if (!is_histogram(values[i])) continue;
        const NativeHistogram& histogram = context.histogram(std::exchange(values[i], kAbsent));
        context.proceed(histogram.buckets());
        results.at[i] = function.of_native(i, histogram);
      }
      histograms[labels].native = std::move(results);
    }
    if (!any_present(values)) return;
    const std::optional<double> bound = parse_float(labels.get(kBucketLabel));
    if (!bound || std::isnan(*bound)) {
      return context.warn("ignored series without a number in the label le; keep le when you aggregate buckets");
    }
    labels.set(kBucketLabel, "");
    Values counts = context.copy(values, labels.memory_bytes());
    histograms[std::move(labels)].buckets.emplace(*bound, std::move(counts));
  });
  if (!context.ok()) return {};
  return histograms;
}

void map_histograms(QueryContext& context, const Node& source, const Grid& grid, const Sink& sink,
                    const HistogramFunction& function) {
  Values result = context.allocate(grid.count, kAbsent);
  std::vector<Bucket> buckets;
  drop_metric_names(context, source, sink, [&](const Sink& unnamed) {
    for (const auto& [labels, columns] : collect_histograms(context, source, grid, function)) {
      if (!context.proceed((columns.buckets.size() + 1) * grid.count)) return;
      for (std::size_t i = 0; i < grid.count; ++i) {
        buckets.clear();
        for (const auto& [bound, counts] : columns.buckets) {
          if (!is_present(counts.at[i])) continue;
          // "1" and "1.0" are the same bound.
          if (buckets.empty() || buckets.back().bound != bound) buckets.push_back({bound, 0});
          buckets.back().count += counts.at[i];
        }
        result.at[i] = columns.native.at.empty() ? kAbsent : columns.native.at[i];
        if (buckets.empty()) continue;
        if (is_present(result.at[i])) context.warn("ignored a classic and a native histogram with the same labels");
        result.at[i] = is_present(result.at[i]) ? kAbsent : function.of_classic(i, buckets);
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

void map_quantiles(QueryContext& context, const Node& source, std::span<const double> quantiles, const Grid& grid,
                   const Sink& sink) {
  check_quantiles(context, quantiles);
  bool repaired = false;
  const auto of_classic = [&](std::size_t step, std::span<Bucket> buckets) {
    repaired = make_monotonic(buckets) || repaired;
    return bucket_quantile(quantiles[step], buckets);
  };
  const auto of_native = [&](std::size_t step, const NativeHistogram& histogram) {
    if (has_nan_observations(histogram)) context.inform("observations of NaN count as the highest in a quantile");
    return native_quantile(histogram, quantiles[step]);
  };
  map_histograms(context, source, grid, sink, {of_classic, of_native});
  if (repaired) context.inform("histogram_quantile raised bucket counts that were lower than those of smaller buckets");
}

void call_histogram_quantile(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  const Values quantiles = evaluate_scalar(context, call.children[0], grid);
  map_quantiles(context, call.children[1], quantiles.at, grid, sink);
}

// The label has the quantile as OpenMetrics writes it: "0.5", "1.0".
void call_histogram_quantiles(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  const std::string& name = call.children[1].text;
  if (name.empty() || !is_utf8(name)) {
    return context.fail_with(Error::failed_precondition("invalid label name '{}' in histogram_quantiles", name));
  }
  ColumnMerger merger(context, "give each quantile once, and name a label that the series do not have");
  for (const Node& argument : std::span(call.children).subspan(2)) {
    const Values quantiles = evaluate_scalar(context, argument, grid);
    if (!context.ok()) return;
    std::string text = format_float_general(quantiles.at.front());
    if (!std::ranges::all_of(quantiles.at, [&](double quantile) { return format_float_general(quantile) == text; })) {
      return context.fail_with(Error::failed_precondition("the quantiles of histogram_quantiles must not change"));
    }
    if (text.find_first_not_of("-0123456789") == std::string::npos) text += ".0";
    map_quantiles(context, call.children[0], quantiles.at, grid, [&](Labels labels, std::span<double> values) {
      labels.set(name, text);
      merger.add(std::move(labels), values);
    });
  }
  merger.flush(sink);
}

void call_histogram_fraction(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  const Values lower = evaluate_scalar(context, call.children[0], grid);
  const Values upper = evaluate_scalar(context, call.children[1], grid);
  const auto of_classic = [&](std::size_t step, std::span<Bucket> buckets) {
    return bucket_fraction(lower.at[step], upper.at[step], buckets);
  };
  const auto of_native = [&](std::size_t step, const NativeHistogram& histogram) {
    if (has_nan_observations(histogram)) context.inform("observations of NaN are outside every fraction");
    return native_fraction(histogram, lower.at[step], upper.at[step]);
  };
  map_histograms(context, call.children[2], grid, sink, {of_classic, of_native});
}

// These functions skip floats.
template <double (*Map)(const NativeHistogram&)>
void map_natives(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  evaluate_changed(context, call.children.front(), grid, sink, [&](std::span<double> values) {
    for (double& value : values) {
      if (!is_histogram(value) || !context.proceed(context.histogram(value).buckets())) {
        value = kAbsent;
        continue;
      }
      // A sender's NaN might look like a handle.
      const double result = Map(context.histogram(value));
      value = std::isnan(result) ? kNaN : result;
    }
  });
}

double native_mean(const NativeHistogram& histogram) { return histogram.sum / histogram.count; }
double native_count(const NativeHistogram& histogram) { return histogram.count; }
double native_sum(const NativeHistogram& histogram) { return histogram.sum; }
double native_deviation(const NativeHistogram& histogram) { return std::sqrt(native_variance(histogram)); }

constexpr auto kHistogramFunctions = std::to_array<Function>({
    {"histogram_avg", "v", map_natives<native_mean>},
    {"histogram_count", "v", map_natives<native_count>},
    {"histogram_fraction", "ssv", call_histogram_fraction},
    {"histogram_quantile", "sv", call_histogram_quantile},
    {"histogram_quantiles", "vtss*", call_histogram_quantiles},
    {"histogram_stddev", "v", map_natives<native_deviation>},
    {"histogram_stdvar", "v", map_natives<native_variance>},
    {"histogram_sum", "v", map_natives<native_sum>},
});

}  // namespace

std::span<const Function> histogram_functions() { return kHistogramFunctions; }

}  // namespace skerry::platform::collector::promql
