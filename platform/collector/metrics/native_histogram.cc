// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/native_histogram.h"

#include <cmath>
#include <functional>
#include <iterator>
#include <utility>

#include "platform/collector/storage/allocation.h"

namespace skerry::platform::collector {
namespace {

using Bucket = NativeHistogram::Bucket;
using Buckets = NativeHistogram::Buckets;

/// The specification reserves the schemas up to this one for higher resolutions.
constexpr int kMaxReservedSchema = 52;
/// Leaves room for the arithmetic on indexes.
constexpr std::int32_t kMaxBucketIndex = 0x7fff0000;

// `new_index` must not decrease.
template <class F>
void merge_buckets(Buckets& buckets, const F& new_index) {
  std::size_t size = 0;
  for (const Bucket bucket : buckets) {
    const std::int32_t index = new_index(bucket.index);
    if (size == 0 || buckets[size - 1].index != index) buckets[size++] = {index, 0};
    buckets[size - 1].count += bucket.count;
  }
  buckets.resize(size);
}

void lower_schema(NativeHistogram& histogram, int schema) {
  if (schema >= histogram.schema) return;
  const int steps = std::exchange(histogram.schema, schema) - schema;
  const auto wider = [steps](std::int64_t index) { return static_cast<std::int32_t>(((index - 1) >> steps) + 1); };
  merge_buckets(histogram.positive, wider);
  merge_buckets(histogram.negative, wider);
}

// A bucket cannot be split, so the zero bucket becomes wider still if `threshold` is inside one.
void widen_zero_bucket(NativeHistogram& histogram, double threshold) {
  while (histogram.zero_threshold < threshold) {
    histogram.zero_threshold = threshold;
    for (Buckets* side : {&histogram.positive, &histogram.negative}) {
      auto end = side->begin();
      for (; end != side->end() && exponential_bound(histogram.schema, end->index - 1) < threshold; ++end) {
        histogram.zero_count += end->count;
        threshold = std::max(threshold, exponential_bound(histogram.schema, end->index));
      }
      side->erase(side->begin(), end);
    }
  }
}

// Precondition: `kept` is a subset of the histogram's bounds.
void keep_bounds(NativeHistogram& histogram, const std::vector<double>& kept) {
  const std::vector<double> old = std::exchange(histogram.custom_bounds, kept);
  merge_buckets(histogram.positive, [&](std::int32_t index) {
    const auto i = static_cast<std::size_t>(index);
    const auto place = i < old.size() ? std::ranges::lower_bound(kept, old[i]) : kept.end();
    return static_cast<std::int32_t>(place - kept.begin());
  });
}

bool has_same_layout(const NativeHistogram& a, const NativeHistogram& b) {
  return a.schema == b.schema && a.zero_threshold == b.zero_threshold && a.custom_bounds == b.custom_bounds;
}

// Gives both the finest layout that they can share. Precondition: both or neither have custom bounds.
void share_layout(NativeHistogram& a, NativeHistogram& b) {
  if (a.is_custom()) {
    std::vector<double> common;
    std::ranges::set_intersection(a.custom_bounds, b.custom_bounds, std::back_inserter(common));
    keep_bounds(a, common);
    return keep_bounds(b, common);
  }
  while (a.zero_threshold != b.zero_threshold) {
    widen_zero_bucket(a, b.zero_threshold);
    widen_zero_bucket(b, a.zero_threshold);
  }
  lower_schema(a, b.schema);
  lower_schema(b, a.schema);
}

void add_buckets(Buckets& buckets, const Buckets& others, double factor) {
  const auto known = static_cast<std::ptrdiff_t>(buckets.size());
  std::ptrdiff_t at = 0;
  for (const Bucket& other : others) {
    while (at < known && buckets.begin()[at].index < other.index) ++at;
    if (at < known && buckets.begin()[at].index == other.index) {
      buckets.begin()[at].count += other.count * factor;
    } else {
      buckets.push_back({other.index, other.count * factor});
    }
  }
  if (std::ssize(buckets) > known) std::ranges::sort(buckets, {}, &Bucket::index);
}

void add_in_same_layout(NativeHistogram& histogram, const NativeHistogram& other, double factor) {
  histogram.is_gauge = histogram.is_gauge || other.is_gauge || factor < 0;
  histogram.count += other.count * factor;
  histogram.sum += other.sum * factor;
  histogram.zero_count += other.zero_count * factor;
  add_buckets(histogram.positive, other.positive, factor);
  add_buckets(histogram.negative, other.negative, factor);
  remove_empty_buckets(histogram);
}

bool has_lower_bucket(const Buckets& before, const Buckets& after) {
  auto now = after.begin();
  for (const Bucket& old : before) {
    while (now != after.end() && now->index < old.index) ++now;
    if ((now != after.end() && now->index == old.index ? now->count : 0) < old.count) return true;
  }
  return false;
}

bool has_lower_bucket(const NativeHistogram& before, const NativeHistogram& after) {
  return after.zero_count < before.zero_count || has_lower_bucket(before.positive, after.positive) ||
         has_lower_bucket(before.negative, after.negative);
}

template <class F>
void change_counts(NativeHistogram& histogram, const F& change) {
  for (double* number : {&histogram.count, &histogram.sum, &histogram.zero_count}) *number = change(*number);
  for (Bucket& bucket : histogram.positive) bucket.count = change(bucket.count);
  for (Bucket& bucket : histogram.negative) bucket.count = change(bucket.count);
  remove_empty_buckets(histogram);
}

std::string_view custom_bounds_problem(const NativeHistogram& histogram) {
  const std::vector<double>& bounds = histogram.custom_bounds;
  if (bounds.size() >= kMaxHistogramBuckets) return "it has more than 2048 custom buckets";
  if (!std::ranges::all_of(bounds, [](double bound) { return bound < std::numeric_limits<double>::infinity(); }) ||
      std::ranges::adjacent_find(bounds, std::greater_equal()) != bounds.end()) {
    return "its custom bounds must ascend, and be less than +Inf";
  }
  if (!histogram.negative.empty() || histogram.zero_count != 0 || histogram.zero_threshold != 0) {
    return "it has custom bounds, and also negative buckets or a zero bucket";
  }
  const Buckets& buckets = histogram.positive;
  const bool fits =
      buckets.empty() || (buckets.front().index >= 0 && std::cmp_less_equal(buckets.back().index, bounds.size()));
  return fits ? "" : "it has more buckets than custom bounds";
}

}  // namespace

std::size_t NativeHistogram::memory_bytes() const {
  return allocated_bytes(sizeof(NativeHistogram) + sizeof(HistogramPtr)) +
         allocated_bytes(positive.capacity() * sizeof(Bucket)) + allocated_bytes(negative.capacity() * sizeof(Bucket)) +
         allocated_bytes(custom_bounds.capacity() * sizeof(double));
}

double exponential_bound(int schema, std::int32_t index) {
  const double exponent = std::ldexp(index, -schema);
  // The bucket after this one holds only infinity.
  if (exponent == std::numeric_limits<double>::max_exponent) return std::numeric_limits<double>::max();
  return std::exp2(exponent);
}

std::string_view histogram_problem(const NativeHistogram& histogram) {
  bool is_negative = histogram.count < 0 || histogram.zero_count < 0;
  for (const Buckets* side : {&histogram.positive, &histogram.negative}) {
    std::int32_t previous = -kMaxBucketIndex;
    for (const auto& [index, count] : *side) {
      if (index <= previous || index > kMaxBucketIndex) return "its buckets overlap or are out of range";
      previous = index;
      is_negative = is_negative || count < 0;
    }
  }
  if (is_negative) return "it has a negative count";
  if (histogram.is_custom()) return custom_bounds_problem(histogram);
  if (histogram.schema < kMinSchema || histogram.schema > kMaxReservedSchema) {
    return "its schema or scale is neither from -4 to 52, nor -53 for custom bounds";
  }
  if (!histogram.custom_bounds.empty()) return "it has an exponential schema, and also custom bounds";
  return histogram.zero_threshold >= 0 ? "" : "its zero threshold is negative or NaN";
}

void shrink(NativeHistogram& histogram, std::size_t max_buckets) {
  lower_schema(histogram, kMaxSchema);
  while (histogram.buckets() > max_buckets && histogram.schema > kMinSchema) {
    lower_schema(histogram, histogram.schema - 1);
  }
}

NativeHistogram emptied(const NativeHistogram& histogram) {
  return {.schema = histogram.schema,
          .is_gauge = histogram.is_gauge,
          .zero_threshold = histogram.zero_threshold,
          .custom_bounds = histogram.custom_bounds};
}

void observe(NativeHistogram& histogram, double value, double weight) {
  histogram.count += weight;
  histogram.sum += value * weight;
  const double size = std::abs(value);
  if (size <= histogram.zero_threshold) {
    histogram.zero_count += weight;
    return;
  }
  const auto index = static_cast<std::int32_t>(std::ceil(std::ldexp(std::log2(size), histogram.schema)));
  Buckets& side = value > 0 ? histogram.positive : histogram.negative;
  auto bucket = std::ranges::lower_bound(side, index, {}, &Bucket::index);
  if (bucket == side.end() || bucket->index != index) bucket = side.insert(bucket, {index, 0});
  bucket->count += weight;
}

Addition add(NativeHistogram& histogram, const NativeHistogram& other, double factor) {
  if (histogram.is_custom() != other.is_custom()) return Addition::kIncompatible;
  if (has_same_layout(histogram, other)) {
    add_in_same_layout(histogram, other, factor);
    return Addition::kDone;
  }
  NativeHistogram adjusted = other;
  share_layout(histogram, adjusted);
  add_in_same_layout(histogram, adjusted, factor);
  return histogram.is_custom() ? Addition::kBoundsDropped : Addition::kDone;
}

void multiply(NativeHistogram& histogram, double factor) {
  histogram.is_gauge = histogram.is_gauge || factor < 0;
  change_counts(histogram, [factor](double count) { return count * factor; });
}

void divide(NativeHistogram& histogram, double divisor) {
  histogram.is_gauge = histogram.is_gauge || divisor < 0;
  if (divisor == 0) histogram.positive = histogram.negative = Buckets();
  change_counts(histogram, [divisor](double count) { return count / divisor; });
}

void remove_empty_buckets(NativeHistogram& histogram) {
  const auto is_empty = [](const Bucket& bucket) { return bucket.count == 0; };
  std::erase_if(histogram.positive, is_empty);
  std::erase_if(histogram.negative, is_empty);
}

// Without a reset, the resolution can only fall and the zero bucket can only widen.
bool is_reset(const NativeHistogram& before, const NativeHistogram& after) {
  if (after.count < before.count || after.is_custom() != before.is_custom()) return true;
  if (has_same_layout(before, after)) return has_lower_bucket(before, after);
  if (after.schema > before.schema || after.zero_threshold < before.zero_threshold) return true;
  NativeHistogram old = before;
  NativeHistogram now = after;
  share_layout(old, now);
  return now.zero_threshold != after.zero_threshold || has_lower_bucket(old, now);
}

bool has_same_values(const NativeHistogram& a, const NativeHistogram& b) {
  const auto same = [](double x, double y) { return x == y || (std::isnan(x) && std::isnan(y)); };
  const auto same_bucket = [&](const Bucket& x, const Bucket& y) {
    return x.index == y.index && same(x.count, y.count);
  };
  return has_same_layout(a, b) && same(a.count, b.count) && same(a.sum, b.sum) && same(a.zero_count, b.zero_count) &&
         std::ranges::equal(a.positive, b.positive, same_bucket) &&
         std::ranges::equal(a.negative, b.negative, same_bucket);
}

}  // namespace skerry::platform::collector
