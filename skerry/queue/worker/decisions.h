// SPDX-License-Identifier: Apache-2.0
//
// What a worker does with a task that it holds, and with a broker that fails. Does no I/O and reads no clock. Each
// `random` is in [0, 1) and sets the jitter of a delay.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "skerry/base/error.h"
#include "skerry/queue/storage/envelope.h"

namespace skerry::queue::internal {

enum class FirstStep : std::uint8_t { kHold, kCountInterruption, kRun };

FirstStep first_step(Lane lane, bool interrupted);
/// How much longer a task stays in its delay lane, however wrong the clock of its last holder was.
std::chrono::milliseconds remaining_hold(const Envelope& task, Lane lane, Time now);
/// Brings a retry forward that was planned before the clock was set back. A first attempt keeps its time, because it
/// must not start early.
void recall_retry(Envelope& task, Lane lane, Time now);
/// A clock that is ahead of the failed worker's takes every retry for overdue, and would use up the task's attempts
/// without a pause. So a retry stays for this long in any case.
std::chrono::milliseconds least_hold(const Envelope& task, Lane lane);

struct FailedAttempt {
  Error error;
  Lane lane = kNormalLane;
  /// The worker crashed or lost its connection, so the task may not be at fault.
  bool interrupted = false;
};

/// Records the failure in the task, and returns the lane where it waits for its next attempt, or kDeadLane.
Lane route_after_failure(Envelope& task, const FailedAttempt& failed, const WorkOptions& options, Time now,
                         double random);

class Reconnection {
 public:
  explicit Reconnection(BackoffPolicy policy) : backoff_(policy), stable_after_(policy.max) {}

  /// Returns the pause before the worker subscribes again, or nullopt if only an operator can help.
  std::optional<std::chrono::nanoseconds> pause_after(Code failure, std::chrono::nanoseconds lasted, double random);

 private:
  Backoff backoff_;
  std::chrono::nanoseconds stable_after_;
};

}  // namespace skerry::queue::internal
