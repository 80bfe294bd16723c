// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/protection/breaker.h"

#include <utility>

namespace skerry::platform::gateway {

Breaker::Breaker(BreakerSettings settings, MechanismPtr mechanism)
    : settings_(std::move(settings)),
      mechanism_(std::move(mechanism)),
      circuit_({.failure_share = settings_.failure_percent / 100.0,
                .min_calls = settings_.min_requests,
                .window = settings_.window,
                .open_time = settings_.open_time,
                .probes = settings_.probes}) {
  // The mechanism may show the state of a breaker that a reload replaced.
  mechanism_->clear();
}

Result<Breaker::Permit> Breaker::admit(ClientKey client, Mechanism::TimePoint now) {
  const std::lock_guard lock(mutex_);
  Result<Permit> permit = circuit_.admit(client, now);
  if (permit && !permit->others && shown_ == CircuitBreaker::State::kOpen) {
    shown_ = CircuitBreaker::State::kHalfOpen;
    mechanism_->trip("half_open", "probes are testing the upstream", Mechanism::kUntilCleared);
  }
  return permit;
}

void Breaker::ended(const Permit& permit, const AttemptOutcome* outcome, Mechanism::TimePoint now) {
  using enum CircuitBreaker::Outcome;
  const std::lock_guard lock(mutex_);
  if (outcome == nullptr) return circuit_.ended(permit, kUnknown, now);
  circuit_.ended(permit, outcome->is_failure(settings_.statuses) ? kFailed : kSucceeded, now);
  const CircuitBreaker::State before = std::exchange(shown_, circuit_.state());
  if (shown_ != CircuitBreaker::State::kClosed) show_affected_clients(*mechanism_, circuit_.spares_others());
  if (shown_ == before) return;
  if (shown_ == CircuitBreaker::State::kClosed) return mechanism_->clear();
  const std::string cause = before == CircuitBreaker::State::kHalfOpen
                                ? "a probe failed: "
                                : fmt::format("at least {}% of requests failed; last: ", settings_.failure_percent);
  mechanism_->trip("open", cause + outcome->to_string(), Mechanism::kUntilCleared);
}

}  // namespace skerry::platform::gateway
