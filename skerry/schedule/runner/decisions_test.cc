// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/runner/decisions.h"

#include <gtest/gtest.h>

#include <map>

namespace skerry::schedule::internal {
namespace {

using namespace std::chrono_literals;

// Instances named by a letter, on one state. Times are seconds. Each function returns what has happened, such as
// "100 succeeded, 200 starts".
class DecisionsTest : public ::testing::Test {
 protected:
  std::string start(char who, int now, const When& when, const Options& options = {}) {
    const std::string name(1, who);
    jobs_.emplace(who, LocalJob{{"job", when, options, {}}, Calendar::load(when, options).value(), name, name});
    return turn(who, now, [](Decisions& decisions) { decisions.adopt_schedule(); });
  }
  void start_two(const Options& options) {
    start('a', 1, 100s, options);
    start('b', 1, 100s, options);
  }
  std::string turn(char who, int now, const std::function<void(Decisions&)>& first = [](Decisions&) {}) {
    Decisions decisions(jobs_.at(who), state_, now * 1000L);
    first(decisions);
    decisions.check_leases();
    decisions.start_due_runs();
    state_ = decisions.state();
    std::string text;
    for (const RunView& run : decisions.entries()) text += fmt::format(", {} {}", run.scheduled_ms / 1000, run.state);
    for (const OpenRun& run : state_.runs) {
      if (run.owner != jobs_.at(who).owner || run.view.started_ms != decisions.now()) continue;
      text += fmt::format(", {} starts", run.view.scheduled_ms / 1000);
      latest_[who] = run.view;
    }
    EXPECT_GT(decisions.next_due().value_or(INT64_MAX), decisions.now()) << "the instance would spin";
    return text.erase(0, 2);
  }
  std::string end(char who, int now, const char* state) {
    const RunView run = latest_.at(who);
    return turn(who, now, [&](Decisions& decisions) { decisions.end_attempt(run.id, run.attempt, {state}, 0); });
  }
  std::string pause(int now, bool paused) {
    return turn('a', now, [&](Decisions& decisions) { decisions.set_paused(paused); });
  }
  std::string request(int now) {
    Result<> requested;
    const std::string text = turn('a', now, [&](Decisions& decisions) { requested = decisions.request_run("now"); });
    return requested ? text : "refused";
  }

  JobState state_;
  std::map<char, LocalJob> jobs_;
  std::map<char, RunView> latest_;
};

TEST_F(DecisionsTest, a_moment_starts_once_even_if_the_clock_goes_back) {
  start_two({});
  EXPECT_EQ(turn('a', 99), "");
  EXPECT_EQ(turn('a', 100), "100 starts");
  EXPECT_EQ(turn('b', 100), "");
  EXPECT_EQ(end('a', 101, kSucceeded), "100 succeeded");
  EXPECT_EQ(turn('b', 90), "");
  EXPECT_EQ(turn('b', 102), "");
}

TEST_F(DecisionsTest, overlap_is_skipped_by_default) {
  start_two({.lease_timeout = 1h});
  turn('a', 100);
  EXPECT_EQ(turn('b', 200), "200 skipped");
  EXPECT_EQ(request(201), "refused");
  EXPECT_EQ(end('a', 210, kSucceeded), "100 succeeded");
}

TEST_F(DecisionsTest, overlapping_runs_wait_up_to_the_limit) {
  start_two({.overlap = Overlap::kWait, .max_open_runs = 2});
  turn('a', 100);
  EXPECT_EQ(turn('a', 200), "");
  EXPECT_EQ(turn('a', 300), "300 skipped");
  EXPECT_EQ(request(301), "refused");
  EXPECT_EQ(end('a', 310, kFailed), "100 failed, 200 starts");
}

TEST_F(DecisionsTest, overlap_can_be_allowed) {
  start_two({.overlap = Overlap::kAllow});
  turn('a', 100);
  EXPECT_EQ(turn('a', 200), "200 starts");
}

TEST_F(DecisionsTest, a_replacement_waits_until_the_earlier_run_has_ended) {
  start_two({.overlap = Overlap::kReplace, .retry = {.attempts = 9}, .lease_timeout = 1h, .max_open_runs = 1});
  turn('a', 100);
  EXPECT_EQ(turn('b', 200), "");
  EXPECT_EQ(turn('b', 300), "200 replaced");
  EXPECT_EQ(end('a', 301, kFailed), "100 failed, 300 starts");
}

TEST_F(DecisionsTest, a_restart_makes_up_for_years_of_missed_runs_once) {
  start('a', 1, 100s);
  EXPECT_TRUE(Decisions(jobs_.at('a'), state_, 200'000).view().overdue);
  EXPECT_EQ(start('b', 900'000'099, 100s), "100 missed, 900000000 starts");
}

TEST_F(DecisionsTest, late_runs_can_be_skipped) {
  start_two({.missed = Missed::kSkip});
  EXPECT_EQ(turn('a', 261), "100 missed");
  EXPECT_EQ(state_.last.value().state, kMissed);
  EXPECT_EQ(turn('a', 360), "300 starts");
}

TEST_F(DecisionsTest, the_latest_missed_runs_follow_a_lost_one_in_order) {
  start_two({.missed = Missed::kRunAll, .max_open_runs = 3});
  turn('a', 100);
  EXPECT_EQ(turn('b', 510), "100 lost, 200 missed, 100 starts");
  EXPECT_EQ(end('b', 511, kSucceeded), "100 succeeded, 400 starts");
  EXPECT_EQ(end('b', 512, kSucceeded), "400 succeeded, 500 starts");
}

TEST_F(DecisionsTest, a_lost_run_starts_again_once_and_ignores_its_old_owner) {
  start_two({});
  turn('a', 100);
  turn('a', 110);
  EXPECT_EQ(turn('b', 139), "");
  EXPECT_EQ(turn('b', 140), "100 lost, 100 starts");
  EXPECT_EQ(end('a', 141, kSucceeded), "");
  EXPECT_EQ(turn('a', 170), "100 lost");
  EXPECT_EQ(turn('a', 200), "200 starts");
}

TEST_F(DecisionsTest, a_run_that_awaits_its_takeover_does_not_cost_the_next_one) {
  start_two({});
  turn('a', 100);
  EXPECT_EQ(turn('b', 200, [](Decisions& decisions) { decisions.start_due_runs(); }), "100 lost, 100 starts");
  EXPECT_EQ(end('b', 201, kSucceeded), "100 succeeded, 200 starts");
}

TEST_F(DecisionsTest, a_stop_uses_up_no_attempt) {
  start_two({.retry = {.attempts = 2, .backoff = {.first = 10s, .max = 10s}}, .max_recoveries = 0});
  turn('a', 100);
  EXPECT_EQ(end('a', 101, kInterrupted), "100 interrupted, 100 starts");
  EXPECT_EQ(end('a', 102, kFailed), "100 failed");
  EXPECT_EQ(end('a', 111, kFailed), "") << "reported again after a write whose outcome was unknown";
  EXPECT_FALSE(state_.last);
  EXPECT_EQ(turn('b', 112), "100 starts");
  EXPECT_EQ(end('b', 113, kFailed), "100 failed");
  EXPECT_EQ(state_.last.value().attempt, 3);
}

TEST_F(DecisionsTest, a_pause_holds_all_but_manual_runs_and_is_not_made_up_for) {
  start_two({.missed = Missed::kRunAll});
  EXPECT_EQ(turn('a', 200), "100 starts");
  pause(201, true);
  EXPECT_EQ(end('a', 202, kSucceeded), "100 succeeded");
  EXPECT_EQ(start('c', 500, 100s), "");
  EXPECT_EQ(request(550), "550 starts");
  end('a', 551, kSucceeded);
  EXPECT_EQ(pause(950, false), "200 starts");
  EXPECT_EQ(end('a', 951, kSucceeded), "200 succeeded");
  EXPECT_EQ(pause(1001, false), "1000 starts");
}

TEST_F(DecisionsTest, the_schedule_of_the_latest_start_holds_until_its_instances_are_gone) {
  start('a', 1, 100s);
  EXPECT_EQ(start('b', 80, 70s), "") << "a new schedule does not reach into the past";
  for (int now = 85; now < 140; now += 5) {
    EXPECT_EQ(turn('a', now), "");
    EXPECT_EQ(turn('b', now), "");
  }
  EXPECT_EQ(turn('b', 140), "140 starts");
  end('b', 141, kSucceeded);
  EXPECT_EQ(turn('a', 175), "");
  EXPECT_EQ(turn('a', 204), "");
  EXPECT_EQ(turn('a', 205), "200 starts");
}

TEST_F(DecisionsTest, a_new_schedule_keeps_the_run_that_the_old_one_owes) {
  start('a', 1, 100s);
  EXPECT_EQ(start('b', 105, 1h), "100 starts");
}

TEST_F(DecisionsTest, a_new_schedule_runs_the_latest_missed_time_of_the_old_one_in_its_zone) {
  start('a', 1, 1h, {.zone = "+00:30"});
  EXPECT_EQ(start('b', 10'000, 24h), "1800 missed, 9000 starts");
}

TEST_F(DecisionsTest, a_new_schedule_can_run_all_missed_times_of_the_old_one) {
  start('a', 1, 100s);
  EXPECT_EQ(start('b', 205, 1h, {.missed = Missed::kRunAll}), "100 starts");
  EXPECT_EQ(end('b', 206, kSucceeded), "100 succeeded, 200 starts");
}

TEST_F(DecisionsTest, the_runs_of_an_old_schedule_that_cannot_be_read_count_as_missed) {
  start('a', 1, 100s);
  state_.zone = "No/Such";
  EXPECT_EQ(start('b', 205, 1h), "100 missed");
}

TEST_F(DecisionsTest, a_job_goes_on_after_the_clock_was_set_back) {
  start('a', 9'001, 100s, {.lease_timeout = 30s});
  start('b', 9'001, 100s, {.lease_timeout = 30s});
  EXPECT_EQ(turn('a', 9'100), "9100 starts");
  EXPECT_EQ(turn('b', 50), "");
  EXPECT_EQ(turn('b', 80), "9100 lost, 9100 starts");
  EXPECT_EQ(end('b', 81, kSucceeded), "9100 succeeded");
  EXPECT_EQ(turn('b', 100), "100 starts");
}

TEST_F(DecisionsTest, the_last_run_is_not_repeated_after_the_clock_was_set_back) {
  start('a', 1, 24h);
  EXPECT_EQ(turn('a', 86'400), "86400 starts");
  end('a', 86'401, kSucceeded);
  EXPECT_EQ(turn('a', 80'000), "");
  EXPECT_EQ(turn('a', 86'400), "");
  EXPECT_EQ(turn('a', 172'800), "172800 starts");
}

TEST_F(DecisionsTest, a_run_that_ignores_its_timeout_is_an_obstacle) {
  start('a', 1, 100s, {.attempt_timeout = 100s});
  turn('a', 100);
  turn('a', 200);
  EXPECT_EQ(Decisions(jobs_.at('a'), state_, 201'000).obstacle(), "");
  turn('a', 300);
  EXPECT_TRUE(Decisions(jobs_.at('a'), state_, 301'000).obstacle().ends_with("restart the instance a"));
}

}  // namespace
}  // namespace skerry::schedule::internal
