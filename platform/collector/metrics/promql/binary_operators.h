// SPDX-License-Identifier: Apache-2.0
//
// Arithmetic, comparison and set operators, and the matching of series between their operands.
#pragma once

#include "platform/collector/metrics/promql/columns.h"

namespace skerry::platform::collector::promql {

/// A comparison returns 1 or 0. Precondition: `op` is arithmetic or a comparison, and the operands are floats.
double apply_operator(Operator op, double left, double right);

void evaluate_binary(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink);

}  // namespace skerry::platform::collector::promql
