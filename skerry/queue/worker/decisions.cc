// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/worker/decisions.h"

#include <algorithm>

#include "skerry/base/internal/clock_jumps.h"
#include "skerry/base/utf8.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::queue::internal {
namespace {

constexpr std::size_t kMaxErrorBytes = 1024;
constexpr std::chrono::milliseconds kLeastRetryHold = std::chrono::seconds(1);

bool is_malformed_task(Code code) { return code == Code::kInvalidArgument || code == Code::kUnimplemented; }

bool is_outage(const Error& error) {
  return error.code() == Code::kUnavailable || error.detail("reason") == "OVERLOADED";
}

bool is_misconfiguration(Code code) {
  return code == Code::kInvalidArgument || code == Code::kFailedPrecondition || code == Code::kUnauthenticated ||
         code == Code::kPermissionDenied;
}

}  // namespace

FirstStep first_step(Lane lane, bool interrupted) {
  if (lane.is_delay()) return FirstStep::kHold;
  return interrupted ? FirstStep::kCountInterruption : FirstStep::kRun;
}

std::chrono::milliseconds remaining_hold(const Envelope& task, Lane lane, Time now) {
  return std::clamp(task.held_until - now, std::chrono::milliseconds(0), lane.hold);
}

void recall_retry(Envelope& task, Lane lane, Time now) {
  const std::chrono::milliseconds ahead = task.held_until - now - lane.hold;
  if (task.failures() == 0 || ahead <= skerry::internal::kMinClockJump) return;
  task.due -= ahead;
  task.held_until -= ahead;
}

std::chrono::milliseconds least_hold(const Envelope& task, Lane lane) {
  return task.failures() > 0 && lane.hold >= kLeastRetryHold ? kLeastRetryHold : std::chrono::milliseconds(0);
}

Lane route_after_failure(Envelope& task, const FailedAttempt& failed, const WorkOptions& options, Time now,
                         double random) {
  const bool is_excused = is_outage(failed.error) && task.excused_delay < options.unavailable_timeout;
  ++(is_excused ? task.excused : task.attempts);
  task.error.clear();
  append_valid_utf8(task.error, failed.error.to_string().substr(0, kMaxErrorBytes));
  const bool dead = failed.interrupted
                        ? failed.lane == kIsolatedLane
                        : task.attempts >= options.max_attempts || is_malformed_task(failed.error.code());
  if (dead && !is_excused) return kDeadLane;

  task.isolated = failed.interrupted && task.attempts + 1 >= options.max_attempts;
  const auto delay = std::max(backoff_delay(options.backoff, task.failures(), random),
                              retry_after(failed.error).value_or(std::chrono::nanoseconds(0)));
  task.due = due_after(now, std::chrono::ceil<std::chrono::milliseconds>(delay));
  if (is_excused) task.excused_delay += task.due - now;
  return route(task, now);
}

std::optional<std::chrono::nanoseconds> Reconnection::pause_after(Code failure, std::chrono::nanoseconds lasted,
                                                                  double random) {
  if (is_misconfiguration(failure)) return std::nullopt;
  if (lasted > stable_after_) backoff_.reset();
  return backoff_.next(random);
}

}  // namespace skerry::queue::internal
