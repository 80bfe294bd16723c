// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/internal/sampling_rule.h"

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace skerry::telemetry {
namespace {

// W3C Trace Context Level 2 makes the last seven bytes of a trace id random.
constexpr std::size_t kRandomTraceIdBytes = 7;
constexpr std::uint64_t kRandomTraceIdValues = std::uint64_t{1} << (8 * kRandomTraceIdBytes);

constexpr float kNoSamplingRule = -1;
std::atomic<float> g_sampling_ratio{kNoSamplingRule};
std::atomic<bool> g_sampling_parent_based{true};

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

void set_sampling_rule(std::optional<SamplingRule> rule) {
  if (rule) g_sampling_parent_based.store(rule->parent_based);
  g_sampling_ratio.store(rule ? rule->ratio : kNoSamplingRule);
}

std::optional<SamplingRule> sampling_rule() {
  const float ratio = g_sampling_ratio.load();
  if (ratio < 0) return std::nullopt;
  return SamplingRule{.ratio = ratio, .parent_based = g_sampling_parent_based.load()};
}

}  // namespace skerry::telemetry
