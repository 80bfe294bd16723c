// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/internal/adaptive_limit.h"

#include <algorithm>
#include <cmath>

namespace skerry::internal {
namespace {

/// A window ends after this many requests and this many times the target latency.
constexpr std::uint32_t kMinWindowRequests = 20;
constexpr int kMinWindowLatencies = 2;
/// The least growth per window while latency is good: cautious under overload, and fast once it is over.
constexpr double kGrowthAtLimit = 1.1;
constexpr double kGrowthBelowLimit = 2;

std::uint32_t initial_limit(const AdaptiveLimitPolicy& policy) {
  return std::min(std::max(policy.max_burst.value_or(policy.max_concurrency), policy.min_concurrency),
                  policy.max_concurrency);
}

}  // namespace

AdaptiveLimit::AdaptiveLimit(AdaptiveLimitPolicy policy) : policy_(policy), limit_(initial_limit(policy)) {}

void AdaptiveLimit::restart() {
  limit_ = initial_limit(policy_);
  window_ = {.most_in_flight = in_flight_};
}

void AdaptiveLimit::advance(TimePoint now) {
  if (in_flight_ > 0) window_.busy += now - last_event_;
  last_event_ = now;
}

std::uint32_t AdaptiveLimit::held_by(std::uint64_t client) const {
  const auto found = held_.find(client);
  return found == held_.end() ? 0 : found->second;
}

bool AdaptiveLimit::is_crowded_out(std::uint64_t client) const {
  return client != heaviest_ && in_flight_ - held_by(heaviest_) < limit_ / 2;
}

bool AdaptiveLimit::admit(TimePoint now, std::uint64_t client) {
  if (!has_room(client)) return false;
  enter(now, client);
  return true;
}

bool AdaptiveLimit::has_room(std::uint64_t client) {
  if (held_by(client) >= held_by(heaviest_)) heaviest_ = client;
  if (in_flight_ < limit_ || is_crowded_out(client)) return true;
  window_.rejected = true;
  return false;
}

void AdaptiveLimit::enter(TimePoint now, std::uint64_t client) {
  advance(now);
  window_.most_in_flight = std::max(window_.most_in_flight, ++in_flight_);
  ++held_[client];
}

void AdaptiveLimit::ended(TimePoint began, TimePoint now, std::uint64_t client) {
  advance(now);
  --in_flight_;
  if (--held_[client] == 0) held_.erase(client);
  ++window_.ended;
  if (now - began > policy_.target_latency) ++window_.slow;
  if (window_.ended >= kMinWindowRequests && window_.busy >= kMinWindowLatencies * policy_.target_latency) adjust();
}

void AdaptiveLimit::adjust() {
  double next = window_.ended * (std::chrono::duration<double>(policy_.target_latency) / window_.busy);
  // The median decides, so that a few slow uploads or reports do not throttle everyone.
  if (window_.slow <= window_.ended / 2) {
    double grown = std::ceil(limit_ * (window_.rejected ? kGrowthAtLimit : kGrowthBelowLimit));
    if (policy_.max_burst) grown = std::min<double>(grown, window_.most_in_flight + *policy_.max_burst);
    next = std::max(next, grown);
  }
  limit_ = static_cast<std::uint32_t>(std::clamp<double>(next, policy_.min_concurrency, policy_.max_concurrency));
  window_ = {.most_in_flight = in_flight_};
}

}  // namespace skerry::internal
