// SPDX-License-Identifier: Apache-2.0
#include "platform/release/silence.h"

#include <gtest/gtest.h>

#include <functional>

namespace skerry::platform::release {
namespace {

using Seconds = Silence::Seconds;
using Waiting = std::optional<std::int64_t>;

/// Follows a step without a duration, which ends when nothing is undecided, or one of `length` seconds.
std::string outcome_of_step(double old_count, const std::function<std::pair<double, Waiting>(int)>& at,
                            int length = 0) {
  Silence silence({.name = "events of a", .count = old_count, .period = Seconds(30), .was_active = old_count > 0});
  for (int second = 0; second <= 100; ++second) {
    const auto [handled, waiting] = at(second);
    if (const auto found = silence.note(Seconds(second), handled, waiting)) return *found;
    if (second >= length && !silence.is_undecided()) return "passed after " + std::to_string(second);
  }
  return "never decided";
}

TEST(Silence, events_that_pile_up_fail_however_short_the_step_is) {
  EXPECT_EQ(outcome_of_step(1, [](int second) { return std::pair(0.0, Waiting(second)); }),
            "it has handled no events of a for 20 s, although 22 are waiting");
}

TEST(Silence, so_does_a_consumer_that_stops_after_a_good_start) {
  const auto stalls = [](int second) { return std::pair(std::min(second, 4) * 1.0, Waiting(second * 5)); };
  EXPECT_TRUE(outcome_of_step(90, stalls, 30).starts_with("it has handled no"));
}

TEST(Silence, a_slow_handover_a_quiet_producer_and_another_consumer_pass) {
  EXPECT_EQ(outcome_of_step(90, [](int second) { return std::pair(second < 15 ? 0.0 : 1.0, Waiting(50)); }),
            "passed after 15");
  EXPECT_EQ(outcome_of_step(9000, [](int) { return std::pair(0.0, Waiting(1)); }), "passed after 20");
  EXPECT_EQ(
      outcome_of_step(90, [](int second) { return std::pair(0.0, Waiting(10 + second % 5)); }, 60), "passed after 60");
}

TEST(Silence, a_backlog_that_was_there_before_is_no_failure_in_a_quiet_topic) {
  EXPECT_EQ(outcome_of_step(1, [](int) { return std::pair(0.0, Waiting(500)); }, 60), "passed after 60");
}

TEST(Silence, without_a_broker_only_a_steady_pace_that_ends_is_a_failure) {
  const auto nothing = [](int) { return std::pair(0.0, Waiting()); };
  EXPECT_EQ(outcome_of_step(91, nothing),
            "it has handled no events of a in 20 s, against 91 in 30.0 s with the old version");
  EXPECT_EQ(outcome_of_step(12, nothing), "passed after 20");
  EXPECT_EQ(outcome_of_step(0, nothing), "passed after 0");
}

}  // namespace
}  // namespace skerry::platform::release
