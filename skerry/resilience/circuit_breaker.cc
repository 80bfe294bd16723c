// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/circuit_breaker.h"

#include <algorithm>

#include "skerry/base/check.h"
#include "skerry/resilience/retry_after.h"

namespace skerry {
namespace {

// Keeps the limit on probes in effect if the open time is tiny.
constexpr std::chrono::nanoseconds kMinProbeLease = std::chrono::seconds(1);

}  // namespace

bool blames_target(const Error& error) {
  switch (error.code()) {
    case Code::kUnavailable:
    case Code::kDeadlineExceeded:
    case Code::kInternal:
    case Code::kUnknown:
      return true;
    default:
      return false;
  }
}

CircuitBreaker::CircuitBreaker(CircuitBreakerPolicy policy) : policy_(std::move(policy)) {
  SKERRY_CHECK(policy_.probes > 0, "CircuitBreakerPolicy::probes must be at least 1, or an open circuit never closes");
  SKERRY_CHECK(policy_.window.count() >= kBuckets, "CircuitBreakerPolicy::window must be at least 10 ns");
}

CircuitBreaker::State CircuitBreaker::state() const {
  std::lock_guard lock(mutex_);
  return state_;
}

Result<CircuitBreaker::Permit> CircuitBreaker::admit(TimePoint now) {
  std::lock_guard lock(mutex_);
  if (state_ == State::kOpen) {
    if (now < open_until_) {
      return fail(retry_after(open_until_ - now,
                              Error::unavailable("circuit breaker is open: too many calls failed; retry later")));
    }
    enter(State::kHalfOpen);
  }
  if (state_ == State::kHalfOpen) {
    // Slow probes, such as uploads, lose their places. Their outcomes still count.
    if (probes_begun_ >= policy_.probes && now >= open_until_) probes_begun_ = probes_succeeded_;
    if (probes_begun_ >= policy_.probes) {
      return fail(Error::unavailable("circuit breaker is half-open: {} probe calls are testing the target; retry later",
                                     probes_begun_));
    }
    ++probes_begun_;
    open_until_ = now + std::max(policy_.open_time, kMinProbeLease);
  }
  return Permit{epoch_};
}

void CircuitBreaker::ended(Permit permit, Outcome outcome, TimePoint now) {
  std::lock_guard lock(mutex_);
  if (permit.epoch != epoch_) return;
  if (state_ == State::kClosed) {
    count(outcome, now);
  } else if (outcome == Outcome::kFailed) {
    open(now);
  } else if (outcome == Outcome::kUnknown) {
    if (probes_begun_ > probes_succeeded_) --probes_begun_;
  } else if (++probes_succeeded_ == policy_.probes) {
    enter(State::kClosed);
  }
}

void CircuitBreaker::enter(State state) {
  state_ = state;
  ++epoch_;
  buckets_.fill({});
  probes_begun_ = 0;
  probes_succeeded_ = 0;
}

void CircuitBreaker::open(TimePoint now) {
  enter(State::kOpen);
  open_until_ = now + policy_.open_time;
}

void CircuitBreaker::count(Outcome outcome, TimePoint now) {
  if (outcome == Outcome::kUnknown) return;
  const std::int64_t number = now.time_since_epoch() / (policy_.window / kBuckets);
  Bucket& bucket = buckets_[static_cast<std::size_t>(number % kBuckets)];
  if (bucket.number != number) bucket = {.number = number};
  ++bucket.calls;
  if (outcome == Outcome::kSucceeded) return;
  ++bucket.failures;
  if (fails_too_often(number)) open(now);
}

bool CircuitBreaker::fails_too_often(std::int64_t last_bucket) const {
  std::uint32_t calls = 0;
  std::uint32_t failures = 0;
  for (const Bucket& bucket : buckets_) {
    if (bucket.number <= last_bucket - kBuckets) continue;
    calls += bucket.calls;
    failures += bucket.failures;
  }
  return calls >= policy_.min_calls && failures >= policy_.failure_share * calls;
}

}  // namespace skerry
