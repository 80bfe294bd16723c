// SPDX-License-Identifier: Apache-2.0
//
// A native histogram is one sample with a whole distribution (https://prometheus.io/docs/specs/native_histograms/).
// Its buckets either grow exponentially, so that histograms of any range and resolution can be added up, or have
// custom bounds. Counts are doubles, which hold the integers up to 2^53 exactly.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string_view>
#include <vector>

namespace skerry::platform::collector {

/// With the schema s, each bucket is 2^(2^-s) times as wide as the one before it.
inline constexpr int kMinSchema = -4;
inline constexpr int kMaxSchema = 8;
inline constexpr int kCustomSchema = -53;
/// Of a stored histogram. An exponential one with more is stored at a lower resolution.
inline constexpr std::size_t kMaxHistogramBuckets = 2048;

struct NativeHistogram {
  struct Bucket {
    std::int32_t index = 0;
    double count = 0;
    friend bool operator==(const Bucket&, const Bucket&) = default;
  };
  /// In ascending order of index, without empty buckets.
  using Buckets = std::vector<Bucket>;

  int schema = 0;
  /// Its counts may fall without a reset.
  bool is_gauge = false;
  double count = 0;
  double sum = 0;
  /// The zero bucket holds the observations from -zero_threshold to zero_threshold.
  double zero_threshold = 0;
  double zero_count = 0;
  /// Bucket i ends at exponential_bound(schema, i), or at custom_bounds[i]. The one after the last bound ends at +Inf.
  Buckets positive = {};
  /// Mirrors the positive ones.
  Buckets negative = {};
  std::vector<double> custom_bounds = {};

  bool is_custom() const { return schema == kCustomSchema; }
  std::size_t buckets() const { return positive.size() + negative.size(); }
  /// An estimate that includes the object itself, in a shared pointer.
  std::size_t memory_bytes() const;
};
using HistogramPtr = std::shared_ptr<const NativeHistogram>;

double exponential_bound(int schema, std::int32_t index);

/// Calls `visit(lower, upper, count)` for each bucket that is not empty, from the lowest to the highest.
template <class Histogram, class Visit>
void for_each_bucket(Histogram& histogram, const Visit& visit) {
  constexpr double kUnbounded = std::numeric_limits<double>::infinity();
  const std::vector<double>& bounds = histogram.custom_bounds;
  const double zero = histogram.zero_threshold;
  const auto inner = [&](std::int32_t index) { return std::max(exponential_bound(histogram.schema, index - 1), zero); };
  for (auto at = histogram.negative.rbegin(); at != histogram.negative.rend(); ++at) {
    visit(-exponential_bound(histogram.schema, at->index), -inner(at->index), at->count);
  }
  if (histogram.zero_count != 0) visit(0 - zero, zero, histogram.zero_count);
  for (auto& [index, count] : histogram.positive) {
    if (const auto i = static_cast<std::size_t>(index); histogram.is_custom()) {
      visit(i == 0 ? -kUnbounded : bounds[i - 1], i < bounds.size() ? bounds[i] : kUnbounded, count);
    } else {
      visit(inner(index), exponential_bound(histogram.schema, index), count);
    }
  }
}

/// Returns what keeps the histogram from being stored, or an empty string. A valid one may still need shrink().
std::string_view histogram_problem(const NativeHistogram& histogram);

/// Lowers the resolution of a valid exponential histogram until its schema is at most kMaxSchema and it has at most
/// `max_buckets`, or its schema is kMinSchema.
void shrink(NativeHistogram& histogram, std::size_t max_buckets = kMaxHistogramBuckets);

/// A histogram of the same layout without observations.
NativeHistogram emptied(const NativeHistogram& histogram);

/// Counts an observation, `weight` times. Precondition: the histogram is exponential, and `value` is finite.
void observe(NativeHistogram& histogram, double value, double weight = 1);

enum class Addition : std::uint8_t {
  kDone,
  /// The custom bounds differed, and only the common ones are left.
  kBoundsDropped,
  /// One is exponential and the other has custom bounds. Nothing was added.
  kIncompatible,
};
/// Adds `factor` times `other`. The result has the lower resolution and the wider zero bucket of the two.
Addition add(NativeHistogram& histogram, const NativeHistogram& other, double factor = 1);

void multiply(NativeHistogram& histogram, double factor);
/// A division by zero leaves no buckets.
void divide(NativeHistogram& histogram, double divisor);
void remove_empty_buckets(NativeHistogram& histogram);

/// Whether a counter cannot have grown from `before` to `after`.
bool is_reset(const NativeHistogram& before, const NativeHistogram& after);
/// Ignores is_gauge. A NaN equals a NaN.
bool has_same_values(const NativeHistogram& a, const NativeHistogram& b);

}  // namespace skerry::platform::collector
