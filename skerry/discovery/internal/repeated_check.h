// SPDX-License-Identifier: Apache-2.0
//
// Turns the results of a probe into verdicts on an instance, for every health check: those of the registries, the
// supervisor, a sidecar and the gateway. One result does not overturn a verdict; several in a row do.
#pragma once

#include <cstdint>
#include <functional>

#include "skerry/async/internal/periodic.h"
#include "skerry/async/task.h"

namespace skerry::discovery {

/// How many results in a row make a healthy instance unhealthy, and the reverse.
struct CheckThresholds {
  std::uint32_t failures;
  std::uint32_t passes = 1;
};

/// Pure.
class CheckTally {
 public:
  /// Whether this result is the verdict now: it agrees with `is_healthy`, or enough in a row have contradicted that.
  bool decides(bool is_healthy, bool passed, CheckThresholds thresholds) {
    if (passed != is_healthy && ++contrary_ < (is_healthy ? thresholds.failures : thresholds.passes)) return false;
    contrary_ = 0;
    return true;
  }

 private:
  std::uint32_t contrary_ = 0;
};

struct RepeatedCheck {
  skerry::internal::Rounds rounds;
  CheckThresholds thresholds;
  /// The verdict before the first probe.
  bool is_healthy = true;
};

/// Runs until cancelled, or until `on_verdict` fails. That gets each result that decides, also if the verdict stays.
Task<> check_repeatedly(RepeatedCheck check, std::function<Task<>()> probe, std::function<Task<>(Result<>)> on_verdict);

}  // namespace skerry::discovery
