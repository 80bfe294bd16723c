// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/worker/decisions.h"

#include <gtest/gtest.h>

#include "skerry/base/utf8.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::queue::internal {
namespace {

using namespace std::chrono_literals;

constexpr Time kNow(1h);

// Returns the lane that the task reaches after its delay.
Lane lane_after(Envelope& task, const FailedAttempt& failed, std::uint32_t max_attempts) {
  const Lane lane = route_after_failure(task, failed, {.max_attempts = max_attempts}, kNow, 0);
  return lane.is_delay() ? route(task, task.due) : lane;
}

FailedAttempt crash_in(Lane lane) { return {.error = Error::aborted("crash"), .lane = lane, .interrupted = true}; }

TEST(Decisions, an_interruption_costs_an_attempt_unless_the_task_was_only_waiting) {
  EXPECT_EQ(first_step(kNormalLane, false), FirstStep::kRun);
  EXPECT_EQ(first_step(kNormalLane, true), FirstStep::kCountInterruption);
  EXPECT_EQ(first_step(kConsumedLanes.back(), true), FirstStep::kHold);
}

TEST(Decisions, a_wrong_clock_does_not_block_a_delay_lane) {
  const Lane lane = kConsumedLanes.back();
  EXPECT_EQ(remaining_hold({.held_until = kNow + 30ms}, lane, kNow).count(), 30);
  EXPECT_EQ(remaining_hold({.held_until = kNow - 1min}, lane, kNow).count(), 0);
  EXPECT_EQ(remaining_hold({.held_until = kNow + 1h}, lane, kNow).count(), 100);
}

TEST(Decisions, a_retry_does_not_wait_for_a_clock_that_was_set_back_and_a_delayed_task_does) {
  for (const std::uint32_t attempts : {0U, 1U}) {
    Envelope task{.attempts = attempts, .due = kNow + 2h + 15s};
    const Lane lane = route(task, kNow + 2h);
    recall_retry(task, lane, kNow);
    EXPECT_EQ(task.due, attempts == 0 ? kNow + 2h + 15s : kNow + 15s);
  }
}

TEST(Decisions, a_failing_task_keeps_its_priority_until_its_attempts_are_used_up) {
  Envelope task{.priority = Priority::kHigh};
  EXPECT_EQ(lane_after(task, {Error::internal("first")}, 2), kHighLane);
  EXPECT_EQ(lane_after(task, {Error::internal("last")}, 2), kDeadLane);
  EXPECT_EQ(task.attempts, 2U);
  EXPECT_EQ(task.error, "INTERNAL: last");
}

TEST(Decisions, an_outage_uses_up_no_attempts_for_an_hour) {
  for (const Error& error :
       {Error::unavailable("down"), Error::resource_exhausted("busy").with_detail("reason", "OVERLOADED")}) {
    Envelope task;
    std::chrono::milliseconds waited{0};
    while (route_after_failure(task, {error}, {.max_attempts = 1}, kNow, 0) != kDeadLane) {
      waited += task.due - kNow;
      Envelope stored;
      write_headers(task, [&](std::string_view name, const std::string& value) { read_header(stored, name, value); });
      task = stored;
    }
    EXPECT_GE(waited, 1h);
    EXPECT_LE(waited, 71min);
    EXPECT_EQ(task.attempts, 1U);
  }
}

TEST(Decisions, the_code_and_not_the_message_marks_a_task_as_malformed) {
  for (const Code code : {Code::kInvalidArgument, Code::kUnimplemented, Code::kAborted}) {
    Envelope task;
    EXPECT_EQ(lane_after(task, {Error(code, "INVALID_ARGUMENT")}, 2), code == Code::kAborted ? kNormalLane : kDeadLane);
  }
}

TEST(Decisions, a_retry_waits_for_the_longer_of_the_backoff_and_the_hint) {
  const auto delay_ms = [](std::uint32_t attempts, std::chrono::seconds hint, double random) {
    Envelope task{.attempts = attempts};
    route_after_failure(task, {retry_after(hint, Error::unavailable("busy"))}, {}, kNow, random);
    return (task.due - due_after(kNow, 0ms)).count();
  };
  EXPECT_EQ(delay_ms(0, 0s, 0), 1'000);
  EXPECT_EQ(delay_ms(2, 9s, 0), 16'000);
  EXPECT_EQ(delay_ms(2, 9s, 0.5), 12'000);
  EXPECT_EQ(delay_ms(0, 9s, 0.5), 9'000);
}

TEST(Decisions, crashes_lead_to_one_isolated_last_attempt) {
  Envelope task;
  EXPECT_EQ(lane_after(task, crash_in(kNormalLane), 3), kNormalLane);
  EXPECT_EQ(lane_after(task, crash_in(kNormalLane), 3), kIsolatedLane);
  EXPECT_EQ(lane_after(task, crash_in(kIsolatedLane), 3), kDeadLane);
  task = {};
  EXPECT_EQ(lane_after(task, crash_in(kNormalLane), 1), kIsolatedLane);
}

TEST(Decisions, a_long_error_is_cut_and_stays_valid_text) {
  for (std::string message : {"", "x"}) {
    while (message.size() < 5000) message += "\u00e9";
    Envelope task;
    lane_after(task, {Error(Code::kInternal, message)}, 1);
    EXPECT_LT(task.error.size(), 1030U);
    EXPECT_TRUE(is_utf8(task.error));
  }
}

TEST(Reconnection, backs_off_until_a_subscription_lasts_and_gives_up_when_rejected) {
  Reconnection reconnection({.first = 1s, .max = 10s});
  EXPECT_EQ(reconnection.pause_after(Code::kUnavailable, 0s, 0), 1s);
  EXPECT_EQ(reconnection.pause_after(Code::kUnavailable, 10s, 0), 2s);
  EXPECT_EQ(reconnection.pause_after(Code::kUnavailable, 11s, 0), 1s);
  for (const Code code :
       {Code::kInvalidArgument, Code::kFailedPrecondition, Code::kUnauthenticated, Code::kPermissionDenied}) {
    EXPECT_FALSE(reconnection.pause_after(code, 0s, 0));
  }
}

}  // namespace
}  // namespace skerry::queue::internal
