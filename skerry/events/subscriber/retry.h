// SPDX-License-Identifier: Apache-2.0
//
// Converts the module's retry options to skerry::RetryPolicy. The public headers do not declare that type, because its
// name would be ambiguous in programs that use both namespace skerry and namespace skerry::events.
#pragma once

#include <algorithm>
#include <limits>

#include "skerry/events/subscribe.h"
#include "skerry/resilience/retry_state.h"

namespace skerry::events {

/// Returns the attempts and the backoff as the general policy.
inline skerry::RetryPolicy to_policy(const RetryPolicy& retry) {
  return {.attempts = static_cast<int>(std::min<std::uint32_t>(retry.max_attempts, std::numeric_limits<int>::max())),
          .backoff = {.first = retry.first, .max = retry.max, .factor = retry.factor, .jitter = retry.jitter}};
}

}  // namespace skerry::events
