// SPDX-License-Identifier: Apache-2.0
//
// Tasks that compute for long without waiting.
#include <gtest/gtest.h>

#include <thread>

#include "skerry/async/blocking.h"
#include "skerry/async/parallel_map.h"
#include "skerry/async/race.h"
#include "skerry/async/sync.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/base/defer.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

// Returns false if the cancellation never shows.
bool compute_until_cancelled() {
  const auto limit = steady_now() + 20s;
  while (!is_cancelled() && steady_now() < limit) std::this_thread::yield();
  return is_cancelled();
}

TEST(LongSteps, a_timer_fires_between_two_of_them) {
  int steps_before_timer = -1;
  int steps = 0;
  struct Timer : internal::TimerNode {
    std::function<void()> note;
  } timer;
  timer.note = [&] { steps_before_timer = steps; };
  timer.expired = [](internal::TimerNode* node) { static_cast<Timer*>(node)->note(); };
  ASSERT_TRUE(async_test::run_on(1, [&]() -> Task<> {
    Worker::current()->schedule(timer, steady_now());
    for (int i = 0; i < 20 && steps_before_timer < 0; ++i) {
      for (const auto end = steady_now() + 25ms; steady_now() < end;) std::this_thread::yield();
      ++steps;
      co_await yield();
    }
    Worker::current()->cancel(timer);
  }));
  EXPECT_GE(steps_before_timer, 1);
}

TEST(LongSteps, see_the_deadline_on_a_worker_and_in_a_blocking_call) {
  ASSERT_TRUE(async_test::run_on(1, []() -> Task<> {
    const auto compute = []() -> Task<bool> { co_return compute_until_cancelled(); };
    EXPECT_TRUE(co_await with_timeout(5ms, compute()));
    EXPECT_FALSE(is_cancelled());
    EXPECT_GT(co_await with_timeout(1h, blocking(time_left)), 30min);
    EXPECT_FALSE(co_await blocking(time_left));
    Event started;
    bool was_seen = false;
    co_await race(started.wait(), blocking([&] {
                    started.set();
                    was_seen = compute_until_cancelled();
                  }));
    EXPECT_TRUE(was_seen);
  }));
}

TEST(LongSteps, a_shield_hides_a_deadline_that_has_passed) {
  const auto is_seen = async_test::run_on(1, [] { return with_timeout(0s, shielded(1h, blocking(is_cancelled))); });
  EXPECT_FALSE(is_seen.value());
}

TEST(LongSteps, a_map_that_stops_at_its_deadline_fails_instead_of_leaving_items_out) {
  const auto mapped = async_test::run_on(1, [] {
    return with_timeout(5ms, parallel_map(std::vector{1, 2, 3}, 1,
                                          [](int) -> Task<int> { co_return compute_until_cancelled() ? 1 : 0; }));
  });
  ASSERT_FALSE(mapped);
  EXPECT_EQ(mapped.error().code(), Code::kDeadlineExceeded);
}

TEST(LongSteps, a_map_does_not_succeed_while_the_worker_that_owns_its_deadline_is_busy) {
  std::atomic<bool> has_ended = false;
  const auto ran = async_test::run_on(2, [&] {
    return with_timeout(20ms, with_scope([&](Scope& scope) -> Task<> {
                          scope.go_on(Runtime::current().worker(1), [&]() -> Task<> {
                            const Defer ended([&] { has_ended = true; });
                            co_await parallel_map(std::vector{1, 2}, 1, [](int) -> Task<int> {
                              co_return compute_until_cancelled() ? 1 : 0;
                            });
                            ADD_FAILURE();
                          });
                          while (!has_ended) std::this_thread::yield();
                          co_return;
                        }));
  });
  EXPECT_EQ(ran.error().code(), Code::kDeadlineExceeded);
}

}  // namespace
}  // namespace skerry
