// SPDX-License-Identifier: Apache-2.0
//
// Sampler decides which traces are recorded. By default a span follows its parent's decision, and the first 100 new
// traces of each second are sampled. Trace ids are always propagated and failed spans are always exported
// (skerry/telemetry/span.h), so sampling never hides a failure.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>

#include "skerry/telemetry/span_context.h"
#include "skerry/telemetry/trace_id.h"

namespace skerry::telemetry {

inline constexpr std::uint32_t kDefaultNewTracesPerSecond = 100;

/// OpenTelemetry's ratio samplers, which OTEL_TRACES_SAMPLER selects.
struct SamplingRule {
  /// The share of traces to record, from 0 to 1.
  float ratio = 1;
  /// A span with a parent follows the parent's decision.
  bool parent_based = true;

  /// The ratio is applied to the trace id, so processes with the same ratio record the same traces.
  bool sample(const SpanContext& parent, const TraceId& trace_id) const;
  friend bool operator==(const SamplingRule&, const SamplingRule&) = default;
};

/// Thread-safe.
class Sampler {
 public:
  /// A `rule` replaces the rate limit. Precondition: its ratio is from 0 to 1.
  explicit Sampler(std::uint32_t new_traces_per_second = kDefaultNewTracesPerSecond,
                   std::optional<SamplingRule> rule = std::nullopt);
  Sampler(const Sampler&) = delete;
  Sampler& operator=(const Sampler&) = delete;

  /// Whether to record a span of the trace `trace_id`. An invalid `parent` means that the span starts the trace.
  bool sample(const SpanContext& parent, const TraceId& trace_id, std::chrono::steady_clock::time_point now) {
    return rule_ ? rule_->sample(parent, trace_id) : sample(parent, now);
  }
  /// The default decision, which ignores the rule: follows a valid `parent`, and otherwise applies the rate limit.
  bool sample(const SpanContext& parent, std::chrono::steady_clock::time_point now) {
    return parent.valid() ? parent.sampled() : sample_new(now);
  }

  /// Takes effect with the next new trace. 0 samples no new traces.
  void set_new_traces_per_second(std::uint32_t rate) { rate_.store(rate, std::memory_order_relaxed); }
  std::uint32_t new_traces_per_second() const { return rate_.load(std::memory_order_relaxed); }

 private:
  bool sample_new(std::chrono::steady_clock::time_point now);

  const std::optional<SamplingRule> rule_;
  std::atomic<std::uint32_t> rate_;
  // The current second (upper 32 bits) and the number of traces sampled in it (lower 32 bits), packed so that both
  // change atomically.
  std::atomic<std::uint64_t> window_{0};
};

}  // namespace skerry::telemetry
