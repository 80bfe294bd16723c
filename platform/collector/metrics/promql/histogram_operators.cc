// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/histogram_operators.h"

#include <utility>

#include "platform/collector/metrics/promql/histogram_estimates.h"

namespace skerry::platform::collector::promql {
namespace {

double ignore_operands(QueryContext& context, double left, double right) {
  const auto type = [](double value) { return is_float(value) ? "a float" : "a histogram"; };
  context.inform(
      fmt::format("ignored samples because the operator does not apply to {} and {}", type(left), type(right)));
  return kAbsent;
}

double apply_to_both(QueryContext& context, Operator op, double left, double right) {
  if (op == Operator::kEqual || op == Operator::kNotEqual) {
    return has_same_values(context.histogram(left), context.histogram(right)) == (op == Operator::kEqual) ? 1 : 0;
  }
  if (op != Operator::kAdd && op != Operator::kSubtract) return ignore_operands(context, left, right);
  NativeHistogram result = context.histogram(left);
  const bool added = add_in_query(context, result, context.histogram(right), op == Operator::kAdd ? 1 : -1);
  return added ? context.hold(std::move(result)) : kAbsent;
}

}  // namespace

double apply_to_histograms(QueryContext& context, Operator op, double left, double right) {
  if (is_histogram(left) && is_histogram(right)) return apply_to_both(context, op, left, right);
  if (op == Operator::kMultiply && is_float(left)) std::swap(left, right);
  if (is_float(left) || !(op == Operator::kMultiply || op == Operator::kDivide || is_trim(op))) {
    return ignore_operands(context, left, right);
  }
  NativeHistogram result = context.histogram(left);
  if (op == Operator::kMultiply) multiply(result, right);
  if (op == Operator::kDivide) divide(result, right);
  if (is_trim(op)) trim_histogram(result, op == Operator::kKeepBelow ? KeptSide::kBelow : KeptSide::kAbove, right);
  return context.hold(std::move(result));
}

bool add_in_query(QueryContext& context, NativeHistogram& histogram, const NativeHistogram& other, double factor) {
  context.proceed(histogram.buckets() + other.buckets());
  const Addition addition = add(histogram, other, factor);
  if (addition == Addition::kBoundsDropped) {
    context.inform("histograms had different custom bounds, and the result has only the common ones");
  } else if (addition == Addition::kIncompatible) {
    context.warn("ignored a mix of histograms with exponential and with custom buckets");
  }
  return addition != Addition::kIncompatible;
}

void HistogramTotal::add(QueryContext& context, const NativeHistogram& histogram) {
  if (sums_.count == 0) total_ = emptied(histogram);
  sums_.add(histogram.sum);
  if (!add_in_query(context, total_, histogram, kind_ == Kind::kMean ? Mean::kScale : 1)) is_incompatible_ = true;
}

double HistogramTotal::result(QueryContext& context) && {
  if (is_incompatible_) return kAbsent;
  if (kind_ == Kind::kMean) divide(total_, sums_.count * Mean::kScale);
  total_.sum = kind_ == Kind::kMean ? sums_.result() : sums_.sum.result();
  return context.hold(std::move(total_));
}

}  // namespace skerry::platform::collector::promql
