// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/internal/fair_breaker.h"

#include <algorithm>
#include <span>
#include <utility>

namespace skerry::internal {

FairBreaker::FairBreaker(CircuitBreakerPolicy policy, std::size_t min_failures)
    : policy_(std::move(policy)), min_failures_(min_failures), circuit_(policy_) {}

Result<FairBreaker::Permit> FairBreaker::admit(Source source, CircuitBreaker::TimePoint now) {
  const std::lock_guard lock(mutex_);
  // Every source supplies probes, so the circuit closes even if the one that opened it has gone.
  Result<CircuitBreaker::Permit> granted = circuit_.admit(now);
  const bool is_spared = !granted && singled_out_ && source != *singled_out_;
  if (is_spared) granted = others_->admit(now);
  if (!granted) return fail(std::move(granted));
  return Permit{.granted = *granted, .source = source, .others = is_spared ? others_ : nullptr};
}

void FairBreaker::ended(const Permit& permit, CircuitBreaker::Outcome outcome, CircuitBreaker::TimePoint now) {
  if (permit.others) return permit.others->ended(permit.granted, outcome, now);
  const std::lock_guard lock(mutex_);
  if (outcome == CircuitBreaker::Outcome::kFailed) failed_[failures_++ % failed_.size()] = permit.source;
  const CircuitBreaker::State before = circuit_.state();
  circuit_.ended(permit.granted, outcome, now);
  const CircuitBreaker::State after = circuit_.state();
  if (after == before) return;
  if (after == CircuitBreaker::State::kClosed) failures_ = 0;
  single_out(main_source_of_failures());
}

bool FairBreaker::spares_others() const {
  const std::lock_guard lock(mutex_);
  return others_ && others_->state() == CircuitBreaker::State::kClosed;
}

std::optional<FairBreaker::Source> FairBreaker::main_source_of_failures() const {
  if (failures_ < min_failures_) return std::nullopt;
  const auto last = std::span(failed_).first(std::min(failures_, failed_.size()));
  for (const Source source : last) {
    if (static_cast<std::size_t>(std::ranges::count(last, source)) * 4 >= last.size() * 3) return source;
  }
  return std::nullopt;
}

void FairBreaker::single_out(std::optional<Source> source) {
  if (source == singled_out_) return;
  singled_out_ = source;
  others_ = source ? std::make_shared<CircuitBreaker>(policy_) : nullptr;
}

}  // namespace skerry::internal
