// SPDX-License-Identifier: Apache-2.0
//
// FairBreaker is a circuit breaker that one source of calls, such as a client or a path, cannot open for the others.
// If nearly all of the failures that open the circuit come from one source, only that source is rejected. Until the
// circuit closes, the other sources share a second circuit, which opens if their calls fail too. Thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "skerry/resilience/circuit_breaker.h"

namespace skerry::internal {

class FairBreaker {
 public:
  /// A hash of whatever tells the sources apart.
  using Source = std::uint64_t;
  /// A source is singled out if it caused three quarters of this many last failures.
  static constexpr std::size_t kRememberedFailures = 8;

  struct Permit {
    CircuitBreaker::Permit granted = {};
    Source source = 0;
    /// Set if the second circuit has granted it.
    std::shared_ptr<CircuitBreaker> others = nullptr;
  };

  /// No source is singled out before there have been `min_failures`.
  explicit FairBreaker(CircuitBreakerPolicy policy, std::size_t min_failures = 1);

  /// See CircuitBreaker.
  Result<Permit> admit(Source source, CircuitBreaker::TimePoint now);
  void ended(const Permit& permit, CircuitBreaker::Outcome outcome, CircuitBreaker::TimePoint now);
  /// The state of the first circuit.
  CircuitBreaker::State state() const { return circuit_.state(); }
  /// Whether it rejects the calls of one source only.
  bool spares_others() const;

 private:
  std::optional<Source> main_source_of_failures() const;
  void single_out(std::optional<Source> source);

  const CircuitBreakerPolicy policy_;
  const std::size_t min_failures_;
  mutable std::mutex mutex_;
  CircuitBreaker circuit_;
  /// A ring of the sources of the last failures since the circuit closed.
  std::array<Source, kRememberedFailures> failed_{};
  std::size_t failures_ = 0;
  /// Both are set, or neither.
  std::optional<Source> singled_out_;
  std::shared_ptr<CircuitBreaker> others_;
};

}  // namespace skerry::internal
