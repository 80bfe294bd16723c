// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/window.h"

#include <cmath>
#include <iterator>
#include <optional>
#include <utility>

#include "platform/collector/metrics/promql/histogram_operators.h"

namespace skerry::platform::collector::promql {
namespace {

bool has_only_histograms(QueryContext& context, std::span<const Sample> samples) {
  if (std::ranges::all_of(samples, is_histogram, &Sample::value)) return true;
  context.warn("ignored a range with both floats and histograms");
  return false;
}

void check_kind(QueryContext& context, std::span<const Sample> samples, bool is_counter) {
  const auto is_gauge = [&](const Sample& sample) { return context.histogram(sample.value).is_gauge; };
  if (is_counter && std::ranges::any_of(samples, is_gauge)) {
    context.warn("a native histogram is a gauge, but the function is for counters; use delta or idelta");
  } else if (!is_counter && !(is_gauge(samples.front()) && is_gauge(samples.back()))) {
    context.warn("a native histogram is a counter, but the function is for gauges; use rate or increase");
  }
}

bool is_reset_at(QueryContext& context, std::span<const Sample> samples, std::size_t index) {
  const NativeHistogram& after = context.histogram(samples[index].value);
  context.proceed(after.buckets());
  return is_reset(context.histogram(samples[index - 1].value), after);
}

// The last histogram minus the first, plus what a counter had reached before each reset.
std::optional<NativeHistogram> change_of(QueryContext& context, std::span<const Sample> samples, bool is_counter) {
  if (samples.size() < 2 || !has_only_histograms(context, samples)) return std::nullopt;
  check_kind(context, samples, is_counter);
  NativeHistogram change = context.histogram(samples.back().value);
  change.is_gauge = true;
  // If a reset follows it, the first one cancels out, and its layout does not matter.
  const bool starts_with_reset = is_counter && is_reset_at(context, samples, 1);
  if (!starts_with_reset && !add_in_query(context, change, context.histogram(samples.front().value), -1)) {
    return std::nullopt;
  }
  for (std::size_t i = 2; is_counter && i < samples.size(); ++i) {
    if (!is_reset_at(context, samples, i)) continue;
    if (!add_in_query(context, change, context.histogram(samples[i - 1].value))) return std::nullopt;
  }
  return change;
}

double extrapolated_histogram(Window& window, bool is_counter, bool per_second) {
  std::optional<NativeHistogram> change = change_of(window.context, window.samples, is_counter);
  if (!change) return kAbsent;
  const double first = window.context.histogram(window.samples.front().value).count;
  multiply(*change, extrapolation(window, is_counter, per_second, first, change->count));
  return window.context.hold(*std::move(change));
}

double latest_change(Window& window, WindowFunction of_floats, bool is_rate) {
  if (window.samples.size() < 2) return kAbsent;
  const std::span<const Sample> pair = window.samples.last(2);
  if (!has_histograms(window.context, pair)) return of_floats(window);
  std::optional<NativeHistogram> change = change_of(window.context, pair, is_rate);
  if (!change) return kAbsent;
  if (is_rate) divide(*change, seconds_between(pair[0].time, pair[1].time));
  return window.context.hold(*std::move(change));
}

// A switch between floats and histograms always counts.
template <class OfFloats, class OfHistograms>
double count_pairs(Window& window, const OfFloats& of_floats, const OfHistograms& of_histograms) {
  double count = 0;
  for (std::size_t i = 1; i < window.samples.size(); ++i) {
    const double before = window.samples[i - 1].value;
    const double after = window.samples[i].value;
    if (is_float(before) != is_float(after)) {
      ++count;
    } else if (is_float(after)) {
      count += of_floats(before, after) ? 1 : 0;
    } else if (window.context.proceed(window.context.histogram(after).buckets())) {
      count += of_histograms(window.context.histogram(before), window.context.histogram(after)) ? 1 : 0;
    }
  }
  return count;
}

double window_total(Window& window, HistogramTotal::Kind kind) {
  if (!has_only_histograms(window.context, window.samples)) return kAbsent;
  HistogramTotal total(kind);
  for (const Sample& sample : window.samples) total.add(window.context, window.context.histogram(sample.value));
  return std::move(total).result(window.context);
}

}  // namespace

double histogram_rate(Window& window) { return extrapolated_histogram(window, true, true); }
double histogram_increase(Window& window) { return extrapolated_histogram(window, true, false); }
double histogram_delta(Window& window) { return extrapolated_histogram(window, false, false); }
double histogram_instant_rate(Window& window, WindowFunction of_floats) {
  return latest_change(window, of_floats, true);
}
double histogram_instant_delta(Window& window, WindowFunction of_floats) {
  return latest_change(window, of_floats, false);
}
double histogram_window_sum(Window& window) { return window_total(window, HistogramTotal::Kind::kSum); }
double histogram_window_mean(Window& window) { return window_total(window, HistogramTotal::Kind::kMean); }
double histogram_resets(Window& window) { return count_pairs(window, std::greater(), is_reset); }

double histogram_changes(Window& window) {
  const auto differ = [](double a, double b) { return a != b && !(std::isnan(a) && std::isnan(b)); };
  return count_pairs(window, differ, std::not_fn(has_same_values));
}

double without_histograms(Window& window, WindowFunction of_floats) {
  std::vector<Sample> floats;
  std::ranges::copy_if(window.samples, std::back_inserter(floats), is_float, &Sample::value);
  if (floats.empty()) return kAbsent;
  window.context.inform("ignored the histograms in a range with both floats and histograms");
  const std::span<const Sample> all = std::exchange(window.samples, floats);
  const double result = of_floats(window);
  window.samples = all;
  return result;
}

}  // namespace skerry::platform::collector::promql
