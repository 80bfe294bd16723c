// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/race.h"

#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/sync.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::Counted;
using async_test::run_on;

Task<int> number(int value) { co_return value; }
Task<int> failing(Error error) { co_return error; }
Task<int> panicking() {
  co_await yield();
  throw std::runtime_error("bug");
}
Task<int> never(Counted) {
  co_await Channel<int>().receive();
  co_return 0;
}
TEST(Race, returns_first_value_after_destroying_losers) {
  std::atomic<int> live = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    EXPECT_EQ(co_await race(never(Counted(live)), number(7), never(Counted(live))), 7);
    EXPECT_EQ(live, 0);
  });
  EXPECT_TRUE(result);
}

TEST(Race, the_first_error_wins_over_values_that_would_come_later) {
  std::atomic<int> live = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    Result<int> raced = co_await race(never(Counted(live)), failing(Error::not_found("first"))).result();
    EXPECT_EQ(raced.error(), Error::not_found("first"));
    EXPECT_EQ(live, 0);
  });
  EXPECT_TRUE(result);
}

TEST(Race, takes_waits_beside_tasks_and_owns_them) {
  Result<> result = run_on(1, []() -> Task<> {
    Event stopped;
    Event unset;
    const auto refuse = []() -> Task<> { co_await Error::not_found("first"); };
    const Result<> refused = co_await race(stopped.wait(), refuse()).result();
    EXPECT_EQ(refused.error(), Error::not_found("first"));

    Task<> stored = race(unset.wait(), stopped.wait());
    stopped.set();
    co_await std::move(stored);

    Channel<int> empty(1);
    Channel<int> filled(1);
    co_await filled.send(7);
    const std::optional<int> received = co_await race(empty.receive(), filled.receive());
    EXPECT_EQ(received, 7);
  });
  EXPECT_TRUE(result);
}

TEST(Race, takes_a_vector_of_tasks) {
  std::atomic<int> live = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    std::vector<Task<int>> tasks;
    for (int i = 0; i < 100; ++i) tasks.push_back(never(Counted(live)));
    tasks.push_back(number(3));
    EXPECT_EQ(co_await race(std::move(tasks)), 3);
    EXPECT_EQ(live, 0);
  });
  EXPECT_TRUE(result);
}

TEST(Race, first_task_wins_a_tie) {
  Result<int> result = run_on(1, []() -> Task<int> { co_return co_await race(number(1), number(2)); });
  EXPECT_EQ(*result, 1);
}

TEST(Race, waits_for_a_loser_that_is_slow_to_end) {
  bool cleaned = false;
  auto slow = [](bool* done) -> Task<> {
    co_await shielded(24h, [](bool* flag) -> Task<> {
      for (int i = 0; i < 50; ++i) co_await yield();
      *flag = true;
    }(done));
  };
  auto quick = []() -> Task<> { co_await yield(); };
  Result<> result = run_on(1, [&]() -> Task<> {
    co_await race(slow(&cleaned), quick());
    EXPECT_TRUE(cleaned);
  });
  EXPECT_TRUE(result);
}

TEST(Race, supports_move_only_values) {
  auto owner = []() -> Task<std::unique_ptr<int>> { co_return std::make_unique<int>(5); };
  Result<std::unique_ptr<int>> result =
      run_on(1, [&]() -> Task<std::unique_ptr<int>> { co_return co_await race(owner()); });
  EXPECT_EQ(**result, 5);
}

TEST(Race, propagates_racer_panic) {
  std::atomic<int> live = 0;
  EXPECT_THROW((void)run_on(1, [&]() -> Task<int> { co_return co_await race(never(Counted(live)), panicking()); }),
               std::runtime_error);
  EXPECT_EQ(live, 0);
}

TEST(Race, a_panic_of_a_loser_is_not_hidden_by_the_winner) {
  auto loser = []() -> Task<int> {
    co_await shielded(24h, []() -> Task<> {
      for (int i = 0; i < 10; ++i) co_await yield();
      throw std::runtime_error("bug of a loser");
    }());
    co_return 0;
  };
  std::atomic<int> live = 0;
  EXPECT_THROW(
      (void)run_on(1, [&]() -> Task<int> { co_return co_await race(never(Counted(live)), loser(), number(1)); }),
      std::runtime_error);
}

TEST(Race, panics_without_tasks) {
  EXPECT_THROW((void)run_on(1, []() -> Task<int> { co_return co_await race(std::vector<Task<int>>()); }), Panic);
}

TEST(Race, the_callers_deadline_ends_all_racers) {
  std::atomic<int> live = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    Result<int> raced = co_await with_timeout(1ms, race(never(Counted(live)), never(Counted(live)))).result();
    EXPECT_EQ(raced.error().code(), Code::kDeadlineExceeded);
    EXPECT_EQ(live, 0);
  });
  EXPECT_TRUE(result);
}

}  // namespace
}  // namespace skerry
