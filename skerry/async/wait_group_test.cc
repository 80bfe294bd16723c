// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/wait_group.h"

#include <gtest/gtest.h>

#include <memory>

#include "skerry/async/go.h"
#include "skerry/async/panic.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::run_on;
using async_test::until_waiting;

TEST(WaitGroup, returns_immediately_when_empty) {
  EXPECT_TRUE(run_on(1, []() -> Task<> {
    WaitGroup group;
    co_await group.wait();
  }));
}

TEST(WaitGroup, waits_for_work_on_all_workers) {
  std::atomic<int> ended = 0;
  Result<> result = run_on(4, [&]() -> Task<> {
    WaitGroup group;
    co_await with_scope([&](Scope& scope) -> Task<> {
      group.add(40);
      for (std::size_t i = 0; i < 40; ++i) {
        scope.go_on(Runtime::current().worker(i % 4), [&]() -> Task<> {
          co_await yield();
          ++ended;
          group.done();
        });
      }
      co_await group.wait();
      EXPECT_EQ(ended, 40);
    });
  });
  EXPECT_TRUE(result);
}

TEST(WaitGroup, wakes_every_waiter_and_only_at_zero) {
  int woken = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    WaitGroup group;
    group.add(2);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 3; ++i) {
        scope.go([&]() -> Task<> {
          co_await group.wait();
          ++woken;
        });
      }
      co_await until_waiting("wait group", 3);
      group.done();
      co_await until_waiting("wait group", 3);
      EXPECT_EQ(woken, 0);
      group.done();
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(woken, 3);
}

TEST(WaitGroup, releases_waiters_despite_immediate_reuse) {
  Result<> result = run_on(1, []() -> Task<> {
    WaitGroup group;
    group.add(1);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await group.wait(); });
      co_await until_waiting("wait group", 1);
      group.done();
      group.add(1);
    });
  });
  EXPECT_TRUE(result);
}

TEST(WaitGroup, underflow_panics_and_leaves_counter_unchanged) {
  WaitGroup group;
  EXPECT_THROW(group.done(), Panic);
  group.add(1);
  EXPECT_THROW(group.add(-2), Panic);
  group.done();
  EXPECT_THROW(group.done(), Panic);
}

TEST(WaitGroup, removes_cancelled_waiter) {
  Result<> result = run_on(1, []() -> Task<> {
    WaitGroup group;
    group.add(1);
    auto wait = [](WaitGroup* of) -> Task<> { co_await of->wait(); };
    Result<> ended = co_await with_timeout(1ms, wait(&group)).result();
    EXPECT_FALSE(ended);
    group.done();
    co_await group.wait();
  });
  EXPECT_TRUE(result);
}

TEST(WaitGroup, may_be_destroyed_by_the_task_that_it_woke) {
  Result<> result = run_on(2, []() -> Task<> {
    for (int i = 0; i < 500; ++i) {
      auto group = std::make_unique<WaitGroup>();
      group->add(1);
      go_on(
          Runtime::current().worker(1), "done",
          [](WaitGroup* of) -> Task<> {
            of->done();
            co_return;
          },
          group.get());
      co_await group->wait();
    }
  });
  EXPECT_TRUE(result);
}

}  // namespace
}  // namespace skerry
