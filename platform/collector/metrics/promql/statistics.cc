// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/statistics.h"

#include <algorithm>

#include "platform/collector/metrics/promql/literals.h"

namespace skerry::platform::collector::promql {

double quantile_of(double quantile, std::span<double> values) {
  if (std::isnan(quantile)) return kNaN;
  if (quantile < 0) return -kInfinity;
  if (quantile > 1) return kInfinity;
  const auto nan_first = [](double a, double b) { return std::isnan(a) ? !std::isnan(b) : a < b; };
  const double rank = quantile * static_cast<double>(values.size() - 1);
  const auto lower = values.begin() + static_cast<std::ptrdiff_t>(rank);
  std::ranges::nth_element(values, lower, nan_first);
  const auto upper = lower + 1 == values.end() ? lower : std::min_element(lower + 1, values.end(), nan_first);
  const double weight = rank - std::floor(rank);
  return *lower * (1 - weight) + *upper * weight;
}

void check_quantiles(QueryContext& context, std::span<const double> quantiles) {
  const auto invalid = std::ranges::find_if_not(quantiles, [](double value) { return value >= 0 && value <= 1; });
  if (invalid != quantiles.end()) context.warn("a quantile must be between 0 and 1, got " + format_float(*invalid));
}

}  // namespace skerry::platform::collector::promql
