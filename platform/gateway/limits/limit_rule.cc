// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/limits/limit_rule.h"

#include <algorithm>

#include "skerry/resilience/internal/token_bucket.h"

namespace skerry::platform::gateway {
namespace {

using skerry::internal::TokenBucket;

constexpr int kQuotaCountBits = 32;

LimitDecision charge_rate(const LimitRule& rule, std::uint64_t& state, TokenBucket::TimePoint now) {
  const TokenBucket bucket(rule.burst, rule.requests, rule.per);
  const auto [wait, full_at] = bucket.reserve(TokenBucket::TimePoint(TokenBucket::Duration(state)), now);
  if (wait.count() > 0) return {.allowed = false, .reset = wait};
  state = static_cast<std::uint64_t>(full_at.time_since_epoch().count());
  const TokenBucket::Duration spare = bucket.interval() * rule.burst - (full_at - now);
  return {.remaining = static_cast<std::uint32_t>(spare / bucket.interval()), .reset = full_at - now};
}

/// Counts in the lower half of the state.
LimitDecision charge_count(const LimitRule& rule, std::uint64_t& state, std::chrono::nanoseconds reset) {
  if (static_cast<std::uint32_t>(state) >= rule.requests) return {.allowed = false, .reset = reset};
  ++state;
  return {.remaining = rule.requests - static_cast<std::uint32_t>(state), .reset = reset};
}

}  // namespace

LimitDecision LimitRule::charge(std::uint64_t& state, std::chrono::nanoseconds now) const {
  if (kind == LimitKind::kRate) return charge_rate(*this, state, TokenBucket::TimePoint(now));
  if (kind == LimitKind::kConcurrency) return charge_count(*this, state, {});
  const auto end = std::chrono::floor<std::chrono::seconds>((now / per + 1) * per);
  // Only a later period resets the count, so a clock that is set back grants nothing.
  state = std::max(state, static_cast<std::uint64_t>(end.count()) << kQuotaCountBits);
  return charge_count(*this, state, std::chrono::seconds(state >> kQuotaCountBits) - now);
}

void LimitRule::refund(std::uint64_t& state) const {
  if (kind == LimitKind::kRate) {
    state -= std::min(state, static_cast<std::uint64_t>(TokenBucket(burst, requests, per).interval().count()));
  } else if (static_cast<std::uint32_t>(state) > 0) {
    --state;
  }
}

}  // namespace skerry::platform::gateway
