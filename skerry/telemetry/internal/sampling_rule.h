// SPDX-License-Identifier: Apache-2.0
//
// SamplingRule: OpenTelemetry's ratio samplers, which OTEL_TRACES_SAMPLER selects. Like that variable, a rule applies
// to the whole process. While one is set, it replaces the rate limit of skerry/telemetry/sampler.h.
//
//   set_sampling_rule(SamplingRule{.ratio = 0.1F, .parent_based = true});
#pragma once

#include <optional>

#include "skerry/telemetry/span_context.h"
#include "skerry/telemetry/trace_id.h"

namespace skerry::telemetry {

struct SamplingRule {
  /// The share of traces to record, from 0 to 1.
  float ratio = 1;
  /// A span with a parent follows the parent's decision.
  bool parent_based = true;

  /// The ratio is applied to the trace id, so processes with the same ratio record the same traces.
  bool sample(const SpanContext& parent, const TraceId& trace_id) const;
  friend bool operator==(const SamplingRule&, const SamplingRule&) = default;
};

/// Thread-safe; takes effect with the next span. nullopt restores the rate limit.
void set_sampling_rule(std::optional<SamplingRule> rule);
std::optional<SamplingRule> sampling_rule();

}  // namespace skerry::telemetry
