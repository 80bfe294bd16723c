// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscribe.h"

#include <algorithm>
#include <limits>

namespace skerry::events {

skerry::RetryPolicy RetryPolicy::to_policy() const {
  return {.attempts = static_cast<int>(std::min<std::uint32_t>(max_attempts, std::numeric_limits<int>::max())),
          .backoff = {.first = first, .max = max, .factor = factor, .jitter = jitter}};
}

RetryPolicy RetryPolicy::from_policy(const skerry::RetryPolicy& policy) {
  return {.max_attempts = static_cast<std::uint32_t>(std::max(policy.attempts, 1)),
          .first = std::chrono::ceil<std::chrono::milliseconds>(policy.backoff.first),
          .max = std::chrono::ceil<std::chrono::milliseconds>(policy.backoff.max),
          .factor = policy.backoff.factor,
          .jitter = policy.backoff.jitter};
}

}  // namespace skerry::events
