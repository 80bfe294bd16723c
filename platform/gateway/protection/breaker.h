// SPDX-License-Identifier: Apache-2.0
//
// Breaker is a CircuitBreaker that shows its state as a Mechanism. Thread-safe.
#pragma once

#include <mutex>
#include <vector>

#include "platform/gateway/protection/attempt_outcome.h"
#include "platform/gateway/protection/mechanism.h"
#include "platform/gateway/protection/protection_settings.h"
#include "skerry/resilience/circuit_breaker.h"

namespace skerry::platform::gateway {

class Breaker {
 public:
  using Permit = CircuitBreaker::Permit;

  Breaker(BreakerSettings settings, MechanismPtr mechanism);

  bool is_enabled() const { return mechanism_->is_enabled(); }
  /// See CircuitBreaker::admit.
  Result<Permit> admit(Mechanism::TimePoint now);
  /// `outcome` is null if the attempt revealed nothing about the instance.
  void ended(Permit permit, const AttemptOutcome* outcome, Mechanism::TimePoint now);

 private:
  const BreakerSettings settings_;
  const MechanismPtr mechanism_;
  /// Keeps the mechanism in step with the circuit.
  std::mutex mutex_;
  CircuitBreaker circuit_;
  CircuitBreaker::State shown_ = CircuitBreaker::State::kClosed;
};

}  // namespace skerry::platform::gateway
