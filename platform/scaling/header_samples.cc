// SPDX-License-Identifier: Apache-2.0
//
// The samples of the public headers, compiled by a test.
#include <chrono>
#include <cstdint>

#include "platform/scaling/autoscaler.h"

namespace skerry::platform {
namespace {

using TimePoint = std::chrono::steady_clock::time_point;

// autoscaler.h
void decide(const ScalePolicy& policy, TimePoint now, TimePoint later, std::uint32_t ready_instances) {
  Autoscaler scaler(policy, now);
  ScaleDecision decision = scaler.decide(later, {.concurrency = 120, .is_active = true}, ready_instances);
}

}  // namespace
}  // namespace skerry::platform
