// SPDX-License-Identifier: Apache-2.0
//
// Breaker is a circuit breaker that one client cannot open for the others, and that shows its state as a Mechanism.
// Thread-safe.
#pragma once

#include <mutex>
#include <vector>

#include "platform/gateway/protection/attempt_outcome.h"
#include "platform/gateway/protection/client_key.h"
#include "platform/gateway/protection/mechanism.h"
#include "platform/gateway/protection/protection_settings.h"
#include "skerry/resilience/internal/fair_breaker.h"

namespace skerry::platform::gateway {

class Breaker {
 public:
  using Permit = skerry::internal::FairBreaker::Permit;

  Breaker(BreakerSettings settings, MechanismPtr mechanism);

  bool is_enabled() const { return mechanism_->is_enabled(); }
  /// See CircuitBreaker::admit.
  Result<Permit> admit(ClientKey client, Mechanism::TimePoint now);
  /// `outcome` is null if the attempt revealed nothing about the instance.
  void ended(const Permit& permit, const AttemptOutcome* outcome, Mechanism::TimePoint now);

 private:
  const BreakerSettings settings_;
  const MechanismPtr mechanism_;
  /// Keeps the mechanism in step with the circuit.
  std::mutex mutex_;
  skerry::internal::FairBreaker circuit_;
  CircuitBreaker::State shown_ = CircuitBreaker::State::kClosed;
};

}  // namespace skerry::platform::gateway
