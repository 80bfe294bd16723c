// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/once.h"

#include <gtest/gtest.h>

#include "skerry/async/go.h"
#include "skerry/async/panic.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::run_on;
using async_test::until_waiting;

TEST(Once, runs_once_and_callers_on_all_workers_see_completion) {
  int runs = 0;
  Result<> result = run_on(4, [&]() -> Task<> {
    Once once;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 40; ++i) {
        scope.go_on(Runtime::current().worker(i % 4), [&]() -> Task<> {
          co_await once.run([&]() -> Task<> {
            co_await yield();
            ++runs;
          });
          EXPECT_EQ(runs, 1);
        });
      }
      co_return;
    });
    EXPECT_TRUE(once.is_done());
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(runs, 1);
}

TEST(Once, returns_error_to_caller_and_next_waiter_retries) {
  int runs = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    Once once;
    bool fail_now = false;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        Result<> first = co_await once
                             .run([&]() -> Task<> {
                               ++runs;
                               while (!fail_now) co_await yield();
                               co_await Error::unavailable("first");
                             })
                             .result();
        EXPECT_FALSE(first);
      });
      for (int i = 0; i < 2; ++i) {
        scope.go([&]() -> Task<> {
          co_await once.run([&]() -> Task<> {
            ++runs;
            co_return;
          });
        });
      }
      co_await until_waiting("once", 2);
      EXPECT_EQ(runs, 1);
      EXPECT_FALSE(once.is_done());
      fail_now = true;
    });
    EXPECT_TRUE(once.is_done());
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(runs, 2);
}

TEST(Once, is_run_by_the_next_caller_after_the_cancellation_of_the_first) {
  int runs = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    Once once;
    auto forever = []() -> Task<> { co_await sleep(24h); };
    Result<> first = co_await with_timeout(1ms, once.run(forever)).result();
    EXPECT_FALSE(first);
    EXPECT_FALSE(once.is_done());
    co_await once.run([&]() -> Task<> {
      ++runs;
      co_return;
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(runs, 1);
}

TEST(Once, is_run_by_the_next_caller_after_a_panic_of_the_first) {
  Result<> result = run_on(1, []() -> Task<> {
    Once once;
    bool caught = false;
    try {
      co_await once.run([]() -> Task<> {
        panic("first");
        co_return;
      });
    } catch (const Panic&) {
      caught = true;
    }
    EXPECT_TRUE(caught);
    EXPECT_FALSE(once.is_done());
    co_await once.run([]() -> Task<> { co_return; });
    EXPECT_TRUE(once.is_done());
  });
  EXPECT_TRUE(result);
}

}  // namespace
}  // namespace skerry
