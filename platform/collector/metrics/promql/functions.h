// SPDX-License-Identifier: Apache-2.0
//
// The functions of PromQL.
#pragma once

#include <functional>
#include <span>
#include <string_view>

#include "platform/collector/metrics/promql/columns.h"

namespace skerry::platform::collector::promql {

struct Function {
  std::string_view name;
  /// One letter for each parameter: s is a scalar, v an instant vector, m a range vector and t a string. A final '?'
  /// makes the last parameter optional, and a final '*' also lets it repeat.
  std::string_view parameters;
  void (*evaluate)(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink);
  ValueType result = ValueType::kVector;
  /// Whether the result can have metric names.
  bool keeps_name = false;
};

/// Returns null for an unknown name.
const Function* find_function(std::string_view name);

/// The functions that compute each value from one value or time, in math_functions.cc.
std::span<const Function> math_functions();
/// The functions of range vectors, in range_functions.cc.
std::span<const Function> range_functions();
/// The functions of classic and native histograms, in histogram_functions.cc.
std::span<const Function> histogram_functions();

/// Calls `produce`, and passes on a series of ones for the steps at which `produce` has no value.
void evaluate_absence(QueryContext& context, const Node& argument, const Grid& grid, const Sink& sink,
                      const std::function<void(const Sink&)>& produce);

}  // namespace skerry::platform::collector::promql
