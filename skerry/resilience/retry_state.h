// SPDX-License-Identifier: Apache-2.0
//
// When a failed call is tried again, and after how long. Pure: time and randomness are handed in. See retry.h for the
// function that sleeps and calls.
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

/// True for UNAVAILABLE, and for any error that says when to come again (skerry/resilience/retry_after.h): the call was
/// most likely not carried out, and may succeed elsewhere or later. A predicate that says yes to more belongs to calls
/// that may be repeated in effect.
bool is_retryable(const Error& error);

/// Permits for second tries, shared by the calls to one target, so that they do not multiply the load of a target that
/// is down or slow: each retryable failure takes one token, each success gives `per_success` back, and calls are tried
/// again only while more than half of the tokens are there. Any thread.
class RetryBudget {
 public:
  /// Begins full. tokens > 0, per_success >= 0.
  explicit RetryBudget(double tokens = 10, double per_success = 0.1);
  void succeeded();
  /// Counts the failure and says whether its call may be tried again.
  bool failed();
  /// Takes a token for a try beside one that is slow, if that is allowed now.
  bool take();

 private:
  const double max_;
  const double per_success_;
  std::mutex mutex_;
  double tokens_;
};

struct RetryPolicy;

namespace internal {

/// Panics if `policy` sets anything other than `attempts` and `backoff`.
void check_attempts_and_backoff_only(const RetryPolicy& policy);

}  // namespace internal

/// How often to try an operation and how long to wait in between. retry(), the HTTP and gRPC clients, event
/// subscriptions and sagas all use this policy.
struct RetryPolicy {
  /// Calls in all, the first one included. At least 1.
  int attempts = 3;
  /// Between the tries. A target that wants to be left alone for longer than `backoff.max` is: its error is final.
  BackoffPolicy backoff = {};
  /// For each try, and for all of them with the delays between; none when empty.
  std::optional<std::chrono::nanoseconds> per_try = std::nullopt;
  std::optional<std::chrono::nanoseconds> total = std::nullopt;
  std::function<bool(const Error&)> retryable = is_retryable;
  /// Not owned; outlives the calls. Null for none.
  RetryBudget* budget = nullptr;

  /// True if another attempt is allowed after `attempts_made` attempts.
  bool has_attempts_left(std::int64_t attempts_made) const { return attempts_made < attempts; }
  /// The delay after `failures` consecutive failures. See backoff_delay().
  std::chrono::nanoseconds delay_after(std::uint32_t failures, double random = random_fraction()) const {
    return backoff_delay(backoff, failures, random);
  }

  /// Lets you pass a RetryPolicy as the retry option of an event subscription or a saga step. These have their own
  /// timeouts and rules for permanent errors, so the conversion panics if more than `attempts` and `backoff` is set.
  template <class Option>
    requires std::same_as<decltype(&Option::from_policy), Option (*)(const RetryPolicy&)>
  operator Option() const {
    internal::check_attempts_and_backoff_only(*this);
    return Option::from_policy(*this);
  }
};

/// The retries of one call. Used by one task.
class RetryState {
 public:
  /// The policy outlives the state.
  explicit RetryState(const RetryPolicy& policy) : policy_(policy) {}

  /// After a failed try: how long to wait before the next one, or nothing when the error is final. A delay that would
  /// not end within `time_left` (nullopt: no deadline) is not begun. `random` is in [0, 1).
  std::optional<std::chrono::nanoseconds> next_delay(const Error& error,
                                                     std::optional<std::chrono::nanoseconds> time_left,
                                                     double random = random_fraction());
  /// After a successful try.
  void succeeded();
  int tries() const { return tries_; }

 private:
  const RetryPolicy& policy_;
  int tries_ = 0;
};

}  // namespace skerry
