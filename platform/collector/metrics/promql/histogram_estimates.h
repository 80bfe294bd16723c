// SPDX-License-Identifier: Apache-2.0
//
// Estimates from a native histogram. They assume that the observations in an exponential bucket are spread evenly on a
// logarithmic scale, and those in a custom bucket or the zero bucket on a linear one. The zero bucket ends at zero if
// the other buckets are all on one side of it.
#pragma once

#include <cstdint>

#include "platform/collector/metrics/native_histogram.h"

namespace skerry::platform::collector::promql {

double native_quantile(const NativeHistogram& histogram, double quantile);
/// The share of the observations between two values.
double native_fraction(const NativeHistogram& histogram, double lower, double upper);
double native_variance(const NativeHistogram& histogram);
/// Observations of NaN are counted, but are in no bucket.
bool has_nan_observations(const NativeHistogram& histogram);

enum class KeptSide : std::uint8_t { kBelow, kAbove };
/// Removes the observations on the other side of `cut`. If there are any, the sum becomes an estimate too.
void trim_histogram(NativeHistogram& histogram, KeptSide side, double cut);

}  // namespace skerry::platform::collector::promql
