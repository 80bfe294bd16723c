// SPDX-License-Identifier: Apache-2.0
//
// Reads the samples of selectors and subqueries, with their offset and @ modifiers.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "platform/collector/metrics/promql/columns.h"

namespace skerry::platform::collector::promql {

/// Returns, for each step of `grid`, the time from which the selector or subquery looks back.
Grid shifted_grid(const QueryContext& context, const Node& node, const Grid& grid);

enum class Selected : std::uint8_t { kValue, kTimestamp };

/// Evaluates an instant selector: the latest sample within the lookback delta, unless that is a stale marker.
void select_latest(QueryContext& context, const Node& selector, const Grid& grid, Selected selected, const Sink& sink);

using SampleSink = std::function<void(const Labels& labels, std::span<const Sample> samples)>;

/// Visits each series of a range selector or subquery, with the samples of all steps and without stale markers.
void select_ranges(QueryContext& context, const Node& node, const Grid& grid, const SampleSink& sink);

/// Appends the values that are present.
void append_samples(std::vector<Sample>& samples, const Grid& grid, std::span<const double> values);

}  // namespace skerry::platform::collector::promql
