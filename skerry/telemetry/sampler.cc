// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/sampler.h"

#include <algorithm>

#include "skerry/base/check.h"

namespace skerry::telemetry {
namespace {

// W3C Trace Context Level 2 makes the last seven bytes of a trace id random.
constexpr std::size_t kRandomTraceIdBytes = 7;
constexpr std::uint64_t kRandomTraceIdValues = std::uint64_t{1} << (8 * kRandomTraceIdBytes);

}  // namespace

bool SamplingRule::sample(const SpanContext& parent, const TraceId& trace_id) const {
  if (parent_based && parent.valid()) return parent.sampled();
  std::uint64_t randomness = 0;
  for (const char byte : trace_id.bytes().substr(TraceId::kBytes - kRandomTraceIdBytes)) {
    randomness = randomness << 8 | static_cast<std::uint8_t>(byte);
  }
  const auto kept = static_cast<std::uint64_t>(ratio * static_cast<float>(kRandomTraceIdValues));
  return randomness + kept >= kRandomTraceIdValues;
}

Sampler::Sampler(std::uint32_t new_traces_per_second, std::optional<SamplingRule> rule)
    : rule_(rule), rate_(new_traces_per_second) {
  SKERRY_CHECK(!rule || (rule->ratio >= 0 && rule->ratio <= 1), "the sampling ratio must be from 0 to 1");
}

bool Sampler::sample_new(std::chrono::steady_clock::time_point now) {
  const std::uint32_t rate = new_traces_per_second();
  if (rate == 0) return false;
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count();
  // Offset by one, so that second 0 differs from the initial window.
  const std::uint64_t second = (static_cast<std::uint64_t>(seconds) + 1) & 0xffffffffU;
  std::uint64_t window = window_.load(std::memory_order_relaxed);
  for (;;) {
    // If another thread has started the next second since `now` was read, count towards that second.
    const std::uint64_t current = std::max(window >> 32, second);
    const std::uint64_t taken = current == window >> 32 ? window & 0xffffffffU : 0;
    // A busy service rejects most new traces here, without writing to the shared word.
    if (taken >= rate) return false;
    if (window_.compare_exchange_weak(window, current << 32 | (taken + 1), std::memory_order_relaxed)) return true;
  }
}

}  // namespace skerry::telemetry
