// SPDX-License-Identifier: Apache-2.0
//
// What the functions of range vectors compute on. Those for floats are in range_functions.cc. The ones declared here
// take their place for a window with at least one native histogram.
#pragma once

#include <algorithm>
#include <array>
#include <span>
#include <vector>

#include "platform/collector/metrics/promql/columns.h"

namespace skerry::platform::collector::promql {

/// What a function sees of one series at one step.
struct Window {
  QueryContext& context;
  /// Never empty.
  std::span<const Sample> samples = {};
  /// The range is (from, to]. Offset and @ move it away from the time of the step.
  Timestamp from = 0;
  Timestamp to = 0;
  Timestamp step_time = 0;
  /// The call's scalar arguments.
  std::array<double, 2> scalars = {};
  std::vector<double> scratch = {};
};

/// Returns kAbsent if the window has too few samples.
using WindowFunction = double (*)(Window&);

inline double seconds_between(Timestamp from, Timestamp to) { return static_cast<double>(to - from) / 1000; }

/// What extrapolates the change between the first and the last sample to the edges of the window. A series that starts
/// or ends well inside the window is extrapolated by half a sample interval only, and a counter never to below zero.
inline double extrapolation(const Window& window, bool is_counter, bool per_second, double first_value, double change) {
  const Timestamp first = window.samples.front().time;
  const Timestamp last = window.samples.back().time;
  const double covered = seconds_between(first, last);
  const double interval = covered / static_cast<double>(window.samples.size() - 1);
  const auto extension = [&](double gap) { return gap < interval * 1.1 ? gap : interval / 2; };
  double before = extension(seconds_between(window.from, first));
  if (is_counter && change > 0 && first_value >= 0) before = std::min(before, covered * (first_value / change));
  const double factor = (covered + before + extension(seconds_between(last, window.to))) / covered;
  return per_second ? factor / seconds_between(window.from, window.to) : factor;
}

double histogram_rate(Window& window);
double histogram_increase(Window& window);
double histogram_delta(Window& window);
/// These two return `of_floats(window)` if the last two samples are floats.
double histogram_instant_rate(Window& window, WindowFunction of_floats);
double histogram_instant_delta(Window& window, WindowFunction of_floats);
double histogram_resets(Window& window);
double histogram_changes(Window& window);
double histogram_window_sum(Window& window);
double histogram_window_mean(Window& window);
/// Applies a function to only the floats.
double without_histograms(Window& window, WindowFunction of_floats);

}  // namespace skerry::platform::collector::promql
