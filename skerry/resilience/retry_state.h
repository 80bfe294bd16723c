// SPDX-License-Identifier: Apache-2.0
//
// The retry policy and retry budget, which decide whether and when to retry a failed call. Pure: time and randomness
// are passed in. See retry.h for the function that makes the calls and sleeps between them.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>

#include "skerry/base/error.h"
#include "skerry/resilience/backoff.h"

namespace skerry {

/// True for UNAVAILABLE and for errors with a retry-after hint (skerry/resilience/retry_after.h). Such a call was most
/// likely not executed and may succeed later or elsewhere. Use a broader predicate only for idempotent calls.
bool is_retryable(const Error& error);

/// Keeps retries from multiplying the load on a target that is slow or down. Each retryable failure costs one token,
/// each success returns `per_success` tokens, and retries are allowed only while more than half of the tokens remain.
/// Thread-safe; share one budget among all calls to a target.
class RetryBudget {
 public:
  /// Starts full. Requires tokens > 0 and per_success >= 0.
  explicit RetryBudget(double tokens = 10, double per_success = 0.1);
  void succeeded();
  /// Records a failure and returns whether the call may be retried.
  bool failed();
  /// Takes a token for a hedged attempt. Returns false if the budget does not allow one.
  bool take();

 private:
  const double max_;
  const double per_success_;
  std::mutex mutex_;
  double tokens_;
};

struct RetryPolicy;

namespace internal {

/// Aborts if `policy` sets anything other than `attempts` and `backoff`.
void check_attempts_and_backoff_only(const RetryPolicy& policy);

}  // namespace internal

/// How often to try an operation and how long to wait in between. retry(), the HTTP and gRPC clients, event
/// subscriptions and sagas all use this policy.
struct RetryPolicy {
  /// The maximum number of attempts, including the first. At least 1.
  int attempts = 3;
  /// The delay between attempts. An error whose retry-after hint exceeds `backoff.max` is not retried.
  BackoffPolicy backoff = {};
  /// Optional timeouts for each attempt, and for all attempts and delays together.
  std::optional<std::chrono::nanoseconds> per_try = std::nullopt;
  std::optional<std::chrono::nanoseconds> total = std::nullopt;
  std::function<bool(const Error&)> retryable = is_retryable;
  /// Optional. Not owned; must outlive the calls.
  RetryBudget* budget = nullptr;

  /// True if another attempt is allowed after `attempts_made` attempts.
  bool has_attempts_left(std::int64_t attempts_made) const { return attempts_made < attempts; }
  /// The delay after `failures` consecutive failures. See backoff_delay().
  std::chrono::nanoseconds delay_after(std::uint32_t failures, double random = random_fraction()) const {
    return backoff_delay(backoff, failures, random);
  }

  /// Lets you pass a RetryPolicy as the retry option of an event subscription or a saga step. These have their own
  /// timeouts and rules for permanent errors, so the conversion aborts if more than `attempts` and `backoff` is set.
  template <class Option>
    requires std::same_as<decltype(&Option::from_policy), Option (*)(int, const BackoffPolicy&)>
  operator Option() const {
    internal::check_attempts_and_backoff_only(*this);
    return Option::from_policy(attempts, backoff);
  }
};

/// Tracks the attempts of one call. Not thread-safe; use it from one task.
class RetryState {
 public:
  /// `policy` must outlive the state.
  explicit RetryState(const RetryPolicy& policy) : policy_(policy) {}

  /// Records a failed attempt and returns the delay before the next one. Returns nullopt if the error is final or the
  /// delay would not end within `time_left` (nullopt means no deadline). `random` is in [0, 1).
  std::optional<std::chrono::nanoseconds> next_delay(const Error& error,
                                                     std::optional<std::chrono::nanoseconds> time_left,
                                                     double random = random_fraction());
  /// Records a successful attempt.
  void succeeded();
  int tries() const { return tries_; }

 private:
  const RetryPolicy& policy_;
  int tries_ = 0;
};

}  // namespace skerry
