// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/retry_state.h"

#include <algorithm>

#include "skerry/base/check.h"
#include "skerry/resilience/retry_after.h"

namespace skerry {

using std::chrono::nanoseconds;

bool is_retryable(const Error& error) { return error.code() == Code::kUnavailable || retry_after(error).has_value(); }

void internal::check_attempts_and_backoff_only(const RetryPolicy& policy) {
  const auto* predicate = policy.retryable.target<bool (*)(const Error&)>();
  const bool default_predicate = predicate != nullptr && *predicate == &is_retryable;
  SKERRY_CHECK(
      default_predicate && !policy.per_try && !policy.total && policy.budget == nullptr,
      "this retry option supports only attempts and backoff; leave per_try, total, retryable and budget unset");
}

RetryBudget::RetryBudget(double tokens, double per_success)
    : max_(tokens), per_success_(per_success), tokens_(tokens) {}

void RetryBudget::succeeded() {
  std::lock_guard lock(mutex_);
  tokens_ = std::min(max_, tokens_ + per_success_);
}

bool RetryBudget::failed() {
  std::lock_guard lock(mutex_);
  tokens_ = std::max(0.0, tokens_ - 1);
  return tokens_ > max_ / 2;
}

bool RetryBudget::take() {
  std::lock_guard lock(mutex_);
  if (tokens_ <= max_ / 2) return false;
  tokens_ = std::max(0.0, tokens_ - 1);
  return true;
}

std::optional<nanoseconds> RetryState::next_delay(const Error& error, std::optional<nanoseconds> time_left,
                                                  double random) {
  ++tries_;
  if (!policy_.retryable(error)) return std::nullopt;
  // The budget counts the failure even if no attempts are left.
  const bool affordable = policy_.budget == nullptr || policy_.budget->failed();
  if (!affordable || !policy_.has_attempts_left(tries_)) return std::nullopt;
  const nanoseconds asked = retry_after(error).value_or(nanoseconds::zero());
  if (asked > policy_.backoff.max) return std::nullopt;
  // The backoff is added to the hint, so that callers rejected together do not retry together.
  const nanoseconds delay = asked + policy_.delay_after(static_cast<std::uint32_t>(tries_), random);
  if (time_left && delay >= *time_left) return std::nullopt;
  return delay;
}

void RetryState::succeeded() {
  ++tries_;
  if (policy_.budget != nullptr) policy_.budget->succeeded();
}

}  // namespace skerry
