// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/backoff.h"

#include <algorithm>
#include <cmath>

#include "skerry/base/ids.h"

namespace skerry {

double random_fraction() {
  constexpr int kMantissaBits = 53;
  return std::ldexp(static_cast<double>(random_u64() >> (64 - kMantissaBits)), -kMantissaBits);
}

std::chrono::nanoseconds backoff_delay(const BackoffPolicy& policy, std::uint32_t failures, double random) {
  using Nanoseconds = std::chrono::duration<double, std::nano>;
  // Zero times an infinite power would be no number.
  if (policy.first.count() == 0) return {};
  const Nanoseconds grown = Nanoseconds(policy.first) * std::pow(policy.factor, std::max(failures, 1U) - 1);
  const Nanoseconds delay = std::min(grown, Nanoseconds(policy.max)) * (1 - policy.jitter * random);
  return std::chrono::duration_cast<std::chrono::nanoseconds>(delay);
}

}  // namespace skerry
