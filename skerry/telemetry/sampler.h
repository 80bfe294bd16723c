// SPDX-License-Identifier: Apache-2.0
//
// Sampler decides which traces are recorded. By default a span follows its parent's decision, and the first 100 new
// traces of each second are sampled. Trace ids are always propagated and failed spans are always exported
// (skerry/telemetry/span.h), so sampling never hides a failure.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "skerry/telemetry/span_context.h"

namespace skerry::telemetry {

inline constexpr std::uint32_t kDefaultNewTracesPerSecond = 100;

/// Thread-safe.
class Sampler {
 public:
  explicit Sampler(std::uint32_t new_traces_per_second = kDefaultNewTracesPerSecond) : rate_(new_traces_per_second) {}
  Sampler(const Sampler&) = delete;
  Sampler& operator=(const Sampler&) = delete;

  /// Follows a valid `parent`; otherwise the span starts a new trace, and the rate limit decides.
  bool sample(const SpanContext& parent, std::chrono::steady_clock::time_point now) {
    return parent.valid() ? parent.sampled() : sample_new(now);
  }

  /// Takes effect with the next new trace. 0 samples no new traces.
  void set_new_traces_per_second(std::uint32_t rate) { rate_.store(rate, std::memory_order_relaxed); }
  std::uint32_t new_traces_per_second() const { return rate_.load(std::memory_order_relaxed); }

 private:
  bool sample_new(std::chrono::steady_clock::time_point now);

  std::atomic<std::uint32_t> rate_;
  // The current second (upper 32 bits) and the number of traces sampled in it (lower 32 bits), packed so that both
  // change atomically.
  std::atomic<std::uint64_t> window_{0};
};

}  // namespace skerry::telemetry
