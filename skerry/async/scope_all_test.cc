// SPDX-License-Identifier: Apache-2.0
//
// `all`, and edge cases of with_scope: exceptions while spawning children or during cancellation.
#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::Counted;
using async_test::run_on;

Task<int> give_later(int value, std::chrono::milliseconds delay) {
  co_await sleep(delay);
  co_return value;
}

TEST(All, returns_values_in_input_order) {
  Result<std::vector<int>> values = run_on(1, []() -> Task<std::vector<int>> {
    std::vector<Task<int>> tasks;
    for (int i = 0; i < 5; ++i) tasks.push_back(give_later(i, (5 - i) * 1ms));
    co_return co_await all(std::move(tasks));
  });
  EXPECT_EQ(*values, (std::vector<int>{0, 1, 2, 3, 4}));
}

TEST(All, empty_input_returns_empty) {
  Result<std::size_t> size = run_on(1, []() -> Task<std::size_t> {
    std::vector<int> values = co_await all(std::vector<Task<int>>());
    co_return values.size();
  });
  EXPECT_EQ(*size, 0U);
}

TEST(All, returns_tuple_for_mixed_types) {
  auto text = []() -> Task<std::string> { co_return "text"; };
  auto pointer = []() -> Task<std::unique_ptr<int>> { co_return std::make_unique<int>(4); };
  Result<> result = run_on(1, [&]() -> Task<> {
    auto [a, b, c] = co_await all(give_later(1, 1ms), text(), pointer());
    EXPECT_EQ(a, 1);
    EXPECT_EQ(b, "text");
    EXPECT_EQ(*c, 4);
  });
  EXPECT_TRUE(result);
}

TEST(All, runs_tasks_concurrently) {
  Result<> result = run_on(1, []() -> Task<> {
    std::vector<Task<int>> tasks;
    for (int i = 0; i < 1000; ++i) tasks.push_back(give_later(i, 20ms));
    std::vector<int> values = co_await with_timeout(10s, all(std::move(tasks)));
    EXPECT_EQ(values.size(), 1000U);
  });
  EXPECT_TRUE(result);
}

TEST(All, returns_first_failure_and_cancels_the_rest) {
  std::atomic<int> live = 0;
  auto slow = [](Counted) -> Task<int> { co_return co_await give_later(1, 24h); };
  auto failing = []() -> Task<int> {
    co_await sleep(1ms);
    co_return Error::unavailable("second");
  };
  Result<> result = run_on(1, [&]() -> Task<> {
    std::vector<Task<int>> tasks;
    tasks.push_back(slow(Counted(live)));
    tasks.push_back(failing());
    tasks.push_back(slow(Counted(live)));
    Result<std::vector<int>> values = co_await all(std::move(tasks)).result();
    EXPECT_EQ(values.error(), Error::unavailable("second"));
    EXPECT_EQ(live, 0);
  });
  EXPECT_TRUE(result);
}

struct ThrowsWhenCopied {
  ThrowsWhenCopied() = default;
  ThrowsWhenCopied(const ThrowsWhenCopied&) { throw std::runtime_error("copied"); }
  ThrowsWhenCopied(ThrowsWhenCopied&&) noexcept = default;
};

TEST(ScopeCorner, a_child_that_could_not_be_started_is_not_waited_for) {
  bool caught = false;
  Result<> result = run_on(1, [&]() -> Task<> {
    ThrowsWhenCopied argument;
    co_await with_scope([&](Scope& scope) -> Task<> {
      try {
        scope.go([](ThrowsWhenCopied) -> Task<> { co_return; }, argument);
      } catch (const std::runtime_error&) {
        caught = true;
      }
      co_return;
    });
  });
  EXPECT_TRUE(result);
  EXPECT_TRUE(caught);
}

TEST(ScopeCorner, throw_before_returning_a_task_panics_the_child) {
  EXPECT_THROW((void)run_on(1,
                            []() -> Task<> {
                              co_await with_scope([](Scope& scope) -> Task<> {
                                scope.go([]() -> Task<> { throw std::runtime_error("no task"); });
                                co_await sleep(24h);
                              });
                            }),
               std::runtime_error);
}

TEST(ScopeCorner, concurrent_cancellation_does_not_mask_panic) {
  EXPECT_THROW((void)run_on(1,
                            []() -> Task<> {
                              co_await with_scope([](Scope& outer) -> Task<> {
                                co_await with_scope([&outer](Scope& scope) -> Task<> {
                                  scope.go([&outer]() -> Task<> {
                                    outer.cancel();
                                    throw std::logic_error("bug");
                                    co_return;
                                  });
                                  co_return;
                                });
                              });
                            }),
               std::logic_error);
}

TEST(ScopeCorner, earlier_error_does_not_mask_panic) {
  EXPECT_THROW((void)run_on(1,
                            []() -> Task<> {
                              co_await with_scope([](Scope& scope) -> Task<> {
                                scope.go([]() -> Task<> { co_await Error::unavailable("an ordinary failure"); });
                                scope.go([]() -> Task<> {
                                  throw std::logic_error("bug");
                                  co_return;
                                });
                                co_return;
                              });
                            }),
               std::logic_error);
}

TEST(ScopeCorner, frames_between_a_panic_and_its_boundary_are_freed) {
  std::atomic<int> live = 0;
  struct Deep {
    static Task<int> run(int depth, Counted, std::atomic<int>* count) {
      if (depth == 0) throw std::logic_error("bottom");
      co_return co_await run(depth - 1, Counted(*count), count);
    }
  };
  EXPECT_THROW((void)run_on(1, [&]() -> Task<int> { co_return co_await Deep::run(50, Counted(live), &live); }),
               std::logic_error);
  EXPECT_EQ(live, 0);
}

}  // namespace
}  // namespace skerry
