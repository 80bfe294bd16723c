// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/histogram_estimates.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "platform/collector/metrics/promql/statistics.h"

namespace skerry::platform::collector::promql {
namespace {

/// A bucket, or a part of one.
struct Stretch {
  double lower = 0;
  double upper = 0;
  double count = 0;
  bool is_linear = true;

  /// Precondition: `value` is inside, and `lower` is finite.
  double share_below(double value) const {
    if (is_linear) return (value - lower) / (upper - lower);
    return (log_of(value) - log_of(lower)) / (log_of(upper) - log_of(lower));
  }
  /// The inverse of share_below().
  double value_at(double share) const {
    if (is_linear) return lower + (upper - lower) * share;
    return std::copysign(std::exp2(log_of(lower) + (log_of(upper) - log_of(lower)) * share), upper);
  }
  double middle() const { return is_linear ? (lower + upper) / 2 : std::copysign(std::sqrt(lower * upper), upper); }
  static double log_of(double value) { return std::log2(std::abs(value)); }
};

Stretch stretch_of(const NativeHistogram& histogram, double lower, double upper, double count) {
  const bool has_zero = lower <= 0 && upper >= 0;
  if (has_zero && !histogram.is_custom() && histogram.positive.empty() != histogram.negative.empty()) {
    (histogram.negative.empty() ? lower : upper) = 0;
  }
  return {lower, upper, count, has_zero || histogram.is_custom()};
}

std::vector<Stretch> stretches_of(const NativeHistogram& histogram) {
  std::vector<Stretch> all;
  all.reserve(histogram.buckets() + 1);
  for_each_bucket(histogram, [&](double lower, double upper, double count) {
    all.push_back(stretch_of(histogram, lower, upper, count));
  });
  return all;
}

double count_in_buckets(const NativeHistogram& histogram) {
  double total = histogram.zero_count;
  for (const NativeHistogram::Bucket& bucket : histogram.positive) total += bucket.count;
  for (const NativeHistogram::Bucket& bucket : histogram.negative) total += bucket.count;
  return total;
}

// As with a classic histogram, the lowest custom bucket starts at zero if it can, and an open one gives its bound.
double value_in(Stretch bucket, double share) {
  if (bucket.lower == -kInfinity && bucket.upper <= 0) return bucket.upper;
  if (bucket.upper == kInfinity && bucket.lower != -kInfinity) return bucket.lower;
  if (bucket.lower == -kInfinity) bucket.lower = 0;
  return bucket.value_at(share);
}

double count_up_to(double value, std::span<const Stretch> buckets, bool is_custom, double total) {
  double below = 0;
  for (Stretch bucket : buckets) {
    // As in Prometheus, a custom bucket around zero starts there.
    if (is_custom && bucket.lower <= 0 && bucket.upper >= 0) bucket.lower = 0;
    if (value > bucket.lower && value < bucket.upper) {
      below += bucket.count * (bucket.lower == -kInfinity ? 1 : bucket.share_below(value));
    }
    if (value <= bucket.lower || value < bucket.upper) return std::min(below, total);
    below += bucket.count;
  }
  return total;
}

// The observations of a bucket with an open end are taken to be at its bound, or at the cut if they must all be beyond
// it. If they may be on both sides, they are dropped.
Stretch kept_part(Stretch bucket, KeptSide side, double cut) {
  const bool is_below = side == KeptSide::kBelow;
  const bool is_whole = is_below ? bucket.upper <= cut : bucket.lower >= cut;
  if (!is_whole && !(bucket.lower < cut && cut < bucket.upper)) return {};
  if (bucket.lower == -kInfinity && bucket.upper == kInfinity) return {.count = is_whole ? bucket.count : 0};
  if (bucket.lower == -kInfinity && bucket.upper > 0) {
    if (!is_whole && cut < 0) return {};
    bucket.lower = 0;
  } else if (bucket.lower == -kInfinity || bucket.upper == kInfinity) {
    const bool is_open_below = bucket.lower == -kInfinity;
    const double at = is_whole ? (is_open_below ? bucket.upper : bucket.lower) : cut;
    return is_whole || is_open_below == is_below ? Stretch{at, at, bucket.count} : Stretch();
  }
  if (is_whole) return bucket;
  const double share = bucket.share_below(cut);
  bucket.count *= is_below ? share : 1 - share;
  (is_below ? bucket.upper : bucket.lower) = cut;
  return bucket;
}

}  // namespace

// It counts from the nearer end, which is more precise. NaN observations are above all buckets.
double native_quantile(const NativeHistogram& histogram, double quantile) {
  if (quantile < 0) return -kInfinity;
  if (quantile > 1) return kInfinity;
  if (histogram.count == 0 || std::isnan(quantile)) return kNaN;
  std::vector<Stretch> buckets = stretches_of(histogram);
  const bool from_top = quantile >= 0.5 && !std::isnan(histogram.sum);
  if (from_top) std::ranges::reverse(buckets);
  const double rank = (from_top ? 1 - quantile : quantile) * histogram.count;
  double passed = 0;
  for (const Stretch& bucket : buckets) {
    if (passed + bucket.count >= rank) {
      const double share = (rank - passed) / bucket.count;
      return value_in(bucket, from_top ? 1 - share : share);
    }
    passed += bucket.count;
  }
  return buckets.empty() || std::isnan(histogram.sum) ? kNaN : value_in(buckets.back(), 1);
}

double native_fraction(const NativeHistogram& histogram, double lower, double upper) {
  if (histogram.count == 0 || std::isnan(lower) || std::isnan(upper)) return kNaN;
  if (lower >= upper) return 0;
  const std::vector<Stretch> buckets = stretches_of(histogram);
  const double total = std::isnan(histogram.sum) ? count_in_buckets(histogram) : histogram.count;
  const auto up_to = [&](double value) { return count_up_to(value, buckets, histogram.is_custom(), total); };
  return (up_to(upper) - up_to(lower)) / histogram.count;
}

double native_variance(const NativeHistogram& histogram) {
  const double mean = histogram.sum / histogram.count;
  Sum squares;
  for_each_bucket(histogram, [&](double lower, double upper, double count) {
    const Stretch bucket{lower, upper, count, histogram.is_custom() || (lower <= 0 && upper >= 0)};
    const double distance = bucket.middle() - mean;
    squares.add(count * distance * distance);
  });
  return squares.result() / histogram.count;
}

bool has_nan_observations(const NativeHistogram& histogram) {
  return std::isnan(histogram.sum) && count_in_buckets(histogram) < histogram.count;
}

void trim_histogram(NativeHistogram& histogram, KeptSide side, double cut) {
  bool has_changed = false;
  double total = 0;
  double sum = 0;
  for_each_bucket(histogram, [&](double lower, double upper, double& count) {
    const Stretch kept = kept_part(stretch_of(histogram, lower, upper, count), side, cut);
    has_changed = has_changed || kept.count != count;
    count = kept.count;
    total += kept.count;
    sum += kept.count * kept.middle();
  });
  if (!has_changed) return;
  histogram.count = total;
  histogram.sum = sum;
  remove_empty_buckets(histogram);
}

}  // namespace skerry::platform::collector::promql
