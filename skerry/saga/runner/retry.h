// SPDX-License-Identifier: Apache-2.0
//
// Converts the module's retry options to skerry::RetryPolicy. The public headers do not declare that type, because its
// name would be ambiguous in programs that use both namespace skerry and namespace skerry::events.
#pragma once

#include <algorithm>
#include <chrono>

#include "skerry/resilience/retry_state.h"
#include "skerry/saga/plan.h"

namespace skerry::saga {

/// Returns the attempts and the backoff, without jitter, as the general policy. Delays are capped at 100 years.
inline skerry::RetryPolicy to_policy(const Retry& retry) {
  // Keeps an unbounded delay from overflowing in nanoseconds.
  constexpr std::chrono::milliseconds kLongestDelay = std::chrono::years(100);
  return {.attempts = retry.max_attempts,
          .backoff = {.first = std::min(retry.first_delay, kLongestDelay),
                      .max = std::min(retry.max_delay, kLongestDelay),
                      .factor = retry.factor,
                      .jitter = 0}};
}

}  // namespace skerry::saga
