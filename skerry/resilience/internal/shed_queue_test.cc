// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/internal/shed_queue.h"

#include <gtest/gtest.h>

#include <deque>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/base/clock.h"

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

// One server that takes its requests from the queue, in virtual time.
class ShedQueueTest : public ::testing::Test {
 protected:
  struct Outcome {
    int served = 0;
    int refused = 0;
    std::chrono::nanoseconds longest_wait{0};
  };

  ~ShedQueueTest() override {
    waiting_.clear();
    set_thread_clock(outer_);
  }

  // Each step lets `arrivals` requests arrive and serves one.
  Outcome run(int steps, int arrivals, std::chrono::nanoseconds work) {
    Outcome outcome;
    for (int step = 0; step < steps; ++step) {
      for (int i = 0; i < arrivals; ++i) {
        if (queue_.is_full()) {
          ++outcome.refused;
        } else {
          waiting_.emplace_back(&queue_);
        }
      }
      if (!waiting_.empty()) {
        outcome.longest_wait = std::max(outcome.longest_wait, waiting_.front().leave());
        waiting_.pop_front();
        ++outcome.served;
      }
      clock_.steady += work;
    }
    return outcome;
  }

  SimulatedClock clock_;
  const SimulatedClock* outer_ = set_thread_clock(&clock_);
  ShedQueue queue_{100ms};
  std::deque<ShedQueue::Place> waiting_;
};

TEST_F(ShedQueueTest, keeps_the_server_busy_and_the_wait_short_at_five_times_its_capacity) {
  EXPECT_LT(run(3'000, 5, 1ms).longest_wait, 2s);
  const Outcome steady = run(20'000, 5, 1ms);
  EXPECT_EQ(steady.served, 20'000);
  EXPECT_NEAR(steady.refused, 80'000, 200);
  EXPECT_LT(steady.longest_wait, 150ms);
}

TEST_F(ShedQueueTest, refuses_nothing_that_the_server_can_keep_up_with) {
  EXPECT_EQ(run(10'000, 1, 1ms).refused, 0);
  EXPECT_EQ(run(100, 1, 5s).refused, 0);
}

TEST_F(ShedQueueTest, takes_a_burst_again_when_the_overload_is_over) {
  run(3'000, 5, 1ms);
  run(200, 0, 1ms);
  EXPECT_GT(run(1, 1'000, 1ms).refused, 800);
  run(200, 0, 1ms);
  clock_.steady += kCalmTargets * 100ms;
  EXPECT_EQ(run(1, 1'000, 1ms).refused, 0);
}

TEST_F(ShedQueueTest, has_a_limit_even_if_nothing_leaves) {
  EXPECT_EQ(run(1, kMaxShedQueueLength + 5, 1ms).refused, 5);
}

Task<> fill_database_queue(std::deque<ShedQueue::Place>* places) {
  for (std::uint32_t i = 0; i < kMaxShedQueueLength; ++i) places->push_back(DatabaseQueue::join());
  co_return;
}

TEST(DatabaseQueue, also_counts_the_waits_of_child_tasks) {
  const auto queue = std::make_shared<ShedQueue>(100ms);
  std::deque<ShedQueue::Place> places;
  const Result<> ran = Runtime({.workers = 1}).run([&]() -> Task<> {
    co_await fill_database_queue(&places);
    EXPECT_FALSE(queue->is_full());
    const DatabaseQueue named(queue);
    co_await with_scope([&](Scope& scope) -> Task<> { co_return scope.go(fill_database_queue, &places); });
    EXPECT_TRUE(queue->is_full());
  });
  EXPECT_TRUE(ran);
}

}  // namespace
}  // namespace skerry::internal
