// SPDX-License-Identifier: Apache-2.0
//
// The statistics that aggregations compute across series, and that the *_over_time functions compute across time.
#pragma once

#include <cmath>
#include <span>

#include "platform/collector/metrics/promql/columns.h"

namespace skerry::platform::collector::promql {

/// Neumaier's compensated sum, whose result barely depends on the order of the values.
struct Sum {
  double sum = 0;
  double lost = 0;

  void add(double value) {
    const double next = sum + value;
    lost += std::abs(sum) >= std::abs(value) ? (sum - next) + value : (value - next) + sum;
    sum = next;
  }
  double result() const { return std::isinf(sum) ? sum : sum + lost; }
};

struct Mean {
  static constexpr double kScale = 0x1p-64;
  Sum sum;
  /// Takes over if the plain sum overflows.
  double scaled_sum = 0;
  double count = 0;

  void add(double value) {
    sum.add(value);
    scaled_sum += value * kScale;
    ++count;
  }
  double result() const { return std::isfinite(sum.sum) ? sum.result() / count : scaled_sum / count / kScale; }
};

/// Minimum and Maximum ignore NaN unless there is nothing else.
struct Minimum {
  double least = kNaN;

  void add(double value) { least = value < least || std::isnan(least) ? value : least; }
  double result() const { return least; }
};

struct Maximum {
  double greatest = kNaN;

  void add(double value) { greatest = value > greatest || std::isnan(greatest) ? value : greatest; }
  double result() const { return greatest; }
};

struct Count {
  double count = 0;

  void add(double) { ++count; }
  double result() const { return count; }
};

struct Presence {
  void add(double) {}
  double result() const { return 1; }
};

/// The population variance, by Welford's method.
struct Variance {
  double count = 0;
  double mean = 0;
  double squares = 0;

  void add(double value) {
    const double distance = value - mean;
    mean += distance / ++count;
    squares += distance * (value - mean);
  }
  double result() const { return squares / count; }
};

struct StandardDeviation : Variance {
  double result() const { return std::sqrt(Variance::result()); }
};

/// Interpolates between the two nearest values, and reorders `values`. Precondition: `values` is not empty.
double quantile_of(double quantile, std::span<double> values);

/// Adds a warning if one of the quantiles is not between 0 and 1.
void check_quantiles(QueryContext& context, std::span<const double> quantiles);

/// Orders numbers for sort, topk and bottomk, with NaN last in both directions.
inline bool ranks_before(double a, double b, bool descending) {
  return std::isnan(b) ? !std::isnan(a) : (descending ? a > b : a < b);
}

}  // namespace skerry::platform::collector::promql
