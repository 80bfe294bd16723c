// SPDX-License-Identifier: Apache-2.0
//
// Arithmetic on native histograms in a query, with the remarks about what cannot be combined.
#pragma once

#include <cstddef>
#include <cstdint>

#include "platform/collector/metrics/promql/statistics.h"

namespace skerry::platform::collector::promql {

/// Like apply_operator(), for present values of which one is a histogram, and for the operators that trim. Returns
/// kAbsent if the operator does not apply to such operands.
double apply_to_histograms(QueryContext& context, Operator op, double left, double right);

/// Like add(). Returns false if the histograms are incompatible.
bool add_in_query(QueryContext& context, NativeHistogram& histogram, const NativeHistogram& other, double factor = 1);

/// The sum or the mean of histograms.
class HistogramTotal {
 public:
  enum class Kind : std::uint8_t { kSum, kMean };
  explicit HistogramTotal(Kind kind) : kind_(kind) {}

  void add(QueryContext& context, const NativeHistogram& histogram);
  /// Returns a handle, or kAbsent if the histograms were incompatible. Precondition: one has been added.
  double result(QueryContext& context) &&;
  std::size_t memory_bytes() const { return total_.memory_bytes() + sizeof(Mean); }

 private:
  Kind kind_;
  /// For a mean, scaled down so that it cannot overflow.
  NativeHistogram total_;
  Mean sums_;
  bool is_incompatible_ = false;
};

}  // namespace skerry::platform::collector::promql
