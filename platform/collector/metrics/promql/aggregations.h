// SPDX-License-Identifier: Apache-2.0
//
// sum, avg, topk and the other aggregation operators.
#pragma once

#include "platform/collector/metrics/promql/columns.h"

namespace skerry::platform::collector::promql {

void evaluate_aggregation(QueryContext& context, const Node& node, const Grid& grid, const Sink& sink);

}  // namespace skerry::platform::collector::promql
