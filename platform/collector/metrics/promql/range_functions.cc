// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "platform/collector/metrics/promql/evaluate.h"
#include "platform/collector/metrics/promql/functions.h"
#include "platform/collector/metrics/promql/selection.h"
#include "platform/collector/metrics/promql/statistics.h"
#include "platform/collector/metrics/promql/window.h"

namespace skerry::platform::collector::promql {
namespace {

struct WindowFunctions {
  WindowFunction of_floats;
  /// For a window with at least one histogram.
  WindowFunction of_histograms;
};

/// Gives a function of window.h the function for floats that it falls back on.
template <WindowFunction OfFloats, double (*OfHistograms)(Window&, WindowFunction) = without_histograms>
double falling_back(Window& window) {
  return OfHistograms(window, OfFloats);
}

void slide_windows(WindowFunctions functions, QueryContext& context, const Node& source,
                   std::span<const Values> scalars, const Grid& grid, const Sink& sink) {
  const Grid ends = shifted_grid(context, source, grid);
  const bool same_at_every_step = ends.step == 0 && scalars.empty();
  Values column = context.allocate(grid.count, kAbsent);
  Window window{context};
  select_ranges(context, source, grid, [&](const Labels& labels, std::span<const Sample> samples) {
    const bool is_mixed = has_histograms(context, samples);
    std::size_t first = 0;
    std::size_t end = 0;
    for (std::size_t i = 0; i < grid.count; ++i) {
      if (same_at_every_step && i > 0) {
        column.at[i] = column.at[0];
        continue;
      }
      window.to = ends.time(i);
      window.from = window.to - source.range;
      window.step_time = grid.time(i);
      while (end < samples.size() && samples[end].time <= window.to) ++end;
      while (first < end && samples[first].time <= window.from) ++first;
      if (!context.proceed(end - first)) return;
      window.samples = samples.subspan(first, end - first);
      for (std::size_t k = 0; k < scalars.size(); ++k) window.scalars[k] = scalars[k].at[i];
      const bool of_histograms = is_mixed && has_histograms(context, window.samples);
      column.at[i] = first == end ? kAbsent : (of_histograms ? functions.of_histograms : functions.of_floats)(window);
    }
    if (any_present(column.at)) sink(labels, column.at);
  });
}

void call_over_windows(WindowFunctions functions, QueryContext& context, const Node& call, const Grid& grid,
                       const Sink& sink) {
  const Node& source = *std::ranges::find(call.children, ValueType::kMatrix, &Node::type);
  std::vector<Values> scalars;
  for (const Node& argument : call.children) {
    if (argument.type == ValueType::kScalar) scalars.push_back(evaluate_scalar(context, argument, grid));
  }
  if (call.function->name == "quantile_over_time") check_quantiles(context, scalars.front().at);
  const auto produce = [&](const Sink& next) { slide_windows(functions, context, source, scalars, grid, next); };
  if (call.function->keeps_name) return produce(sink);
  drop_metric_names(context, source, sink, produce);
}

template <WindowFunction OfFloats, WindowFunction OfHistograms = falling_back<OfFloats>>
void windowed(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  call_over_windows({OfFloats, OfHistograms}, context, call, grid, sink);
}

template <class Statistic>
double over_time(Window& window) {
  Statistic statistic;
  for (const Sample& sample : window.samples) statistic.add(sample.value);
  return statistic.result();
}

double first_value(Window& window) { return window.samples.front().value; }
double last_value(Window& window) { return window.samples.back().value; }

double window_quantile(Window& window) {
  window.scratch.clear();
  for (const Sample& sample : window.samples) window.scratch.push_back(sample.value);
  return quantile_of(window.scalars[0], window.scratch);
}

void call_absent_over_time(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  const Node& source = call.children.front();
  evaluate_absence(context, source, grid, sink,
                   [&](const Sink& seen) { slide_windows({last_value, last_value}, context, source, {}, grid, seen); });
}

template <bool IsCounter, bool PerSecond>
double extrapolated_change(Window& window) {
  const std::span<const Sample> samples = window.samples;
  if (samples.size() < 2) return kAbsent;
  const Sample& first = samples.front();
  const Sample& last = samples.back();
  double change = last.value - first.value;
  for (std::size_t i = 1; IsCounter && i < samples.size(); ++i) {
    if (samples[i].value < samples[i - 1].value) [[unlikely]]
      change += samples[i - 1].value;
  }
  return change * extrapolation(window, IsCounter, PerSecond, first.value, change);
}

double instant_delta(Window& window) {
  if (window.samples.size() < 2) return kAbsent;
  const std::span<const Sample> pair = window.samples.last(2);
  return pair[1].value - pair[0].value;
}

double instant_rate(Window& window) {
  if (window.samples.size() < 2) return kAbsent;
  const std::span<const Sample> pair = window.samples.last(2);
  const double change = pair[1].value < pair[0].value ? pair[1].value : pair[1].value - pair[0].value;
  return change / seconds_between(pair[0].time, pair[1].time);
}

double count_resets(Window& window) {
  double resets = 0;
  for (std::size_t i = 1; i < window.samples.size(); ++i) {
    if (window.samples[i].value < window.samples[i - 1].value) ++resets;
  }
  return resets;
}

double count_changes(Window& window) {
  double changes = 0;
  for (std::size_t i = 1; i < window.samples.size(); ++i) {
    const double before = window.samples[i - 1].value;
    const double after = window.samples[i].value;
    if (before != after && !(std::isnan(before) && std::isnan(after))) ++changes;
  }
  return changes;
}

struct FittedLine {
  double slope;
  double value_at_origin;
};

// Least squares. Times are relative to `origin`, because the squares of Unix times would lose precision.
FittedLine fit_line(std::span<const Sample> samples, Timestamp origin) {
  const double first = samples.front().value;
  if (std::isfinite(first) && std::ranges::all_of(samples, [&](const Sample& one) { return one.value == first; })) {
    return {0, first};
  }
  Sum x;
  Sum y;
  Sum xy;
  Sum xx;
  for (const Sample& sample : samples) {
    const double time = seconds_between(origin, sample.time);
    x.add(time);
    y.add(sample.value);
    xy.add(time * sample.value);
    xx.add(time * time);
  }
  const auto count = static_cast<double>(samples.size());
  const double slope =
      (xy.result() - x.result() * y.result() / count) / (xx.result() - x.result() * x.result() / count);
  return {slope, y.result() / count - slope * x.result() / count};
}

double derivative(Window& window) {
  return window.samples.size() < 2 ? kAbsent : fit_line(window.samples, window.samples.front().time).slope;
}

double linear_prediction(Window& window) {
  if (window.samples.size() < 2) return kAbsent;
  const FittedLine line = fit_line(window.samples, window.step_time);
  return line.slope * window.scalars[0] + line.value_at_origin;
}

// Holt's linear method.
double smoothed_value(Window& window) {
  if (window.samples.size() < 2) return kAbsent;
  const auto [smoothing, trend_weight] = window.scalars;
  double level = window.samples[0].value;
  double trend = window.samples[1].value - level;
  for (const Sample& sample : window.samples.subspan(1)) {
    const double previous = std::exchange(level, smoothing * sample.value + (1 - smoothing) * (level + trend));
    trend = trend_weight * (level - previous) + (1 - trend_weight) * trend;
  }
  return level;
}

void call_smoothing(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  for (const Node& argument : std::span(call.children).subspan(1)) {
    const Values factors = evaluate_scalar(context, argument, grid);
    if (std::ranges::all_of(factors.at, [](double factor) { return factor > 0 && factor < 1; })) continue;
    return context.fail_with(
        Error::failed_precondition("the factors of {} must be above 0 and below 1", call.function->name));
  }
  call_over_windows({smoothed_value, falling_back<smoothed_value>}, context, call, grid, sink);
}

constexpr auto kRangeFunctions = std::to_array<Function>({
    {"absent_over_time", "m", call_absent_over_time},
    {"avg_over_time", "m", windowed<over_time<Mean>, histogram_window_mean>},
    {"changes", "m", windowed<count_changes, histogram_changes>},
    {"count_over_time", "m", windowed<over_time<Count>, over_time<Count>>},
    {"delta", "m", windowed<extrapolated_change<false, false>, histogram_delta>},
    {"deriv", "m", windowed<derivative>},
    {"double_exponential_smoothing", "mss", call_smoothing},
    {"first_over_time", "m", windowed<first_value, first_value>, ValueType::kVector, true},
    {"holt_winters", "mss", call_smoothing},
    {"idelta", "m", windowed<instant_delta, falling_back<instant_delta, histogram_instant_delta>>},
    {"increase", "m", windowed<extrapolated_change<true, false>, histogram_increase>},
    {"irate", "m", windowed<instant_rate, falling_back<instant_rate, histogram_instant_rate>>},
    {"last_over_time", "m", windowed<last_value, last_value>, ValueType::kVector, true},
    {"max_over_time", "m", windowed<over_time<Maximum>>},
    {"min_over_time", "m", windowed<over_time<Minimum>>},
    {"predict_linear", "ms", windowed<linear_prediction>},
    {"present_over_time", "m", windowed<over_time<Presence>, over_time<Presence>>},
    {"quantile_over_time", "sm", windowed<window_quantile>},
    {"rate", "m", windowed<extrapolated_change<true, true>, histogram_rate>},
    {"resets", "m", windowed<count_resets, histogram_resets>},
    {"stddev_over_time", "m", windowed<over_time<StandardDeviation>>},
    {"stdvar_over_time", "m", windowed<over_time<Variance>>},
    {"sum_over_time", "m", windowed<over_time<Sum>, histogram_window_sum>},
});

}  // namespace

std::span<const Function> range_functions() { return kRangeFunctions; }

}  // namespace skerry::platform::collector::promql
