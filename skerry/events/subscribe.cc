// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscribe.h"

#include <algorithm>

namespace skerry::events {

RetryPolicy RetryPolicy::from_policy(int attempts, const BackoffPolicy& backoff) {
  return {.max_attempts = static_cast<std::uint32_t>(std::max(attempts, 1)),
          .first = std::chrono::ceil<std::chrono::milliseconds>(backoff.first),
          .max = std::chrono::ceil<std::chrono::milliseconds>(backoff.max),
          .factor = backoff.factor,
          .jitter = backoff.jitter};
}

}  // namespace skerry::events
