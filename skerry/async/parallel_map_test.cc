// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/parallel_map.h"

#include <gtest/gtest.h>

#include <memory>
#include <mutex>
#include <ranges>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/testing/eventually.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::Counted;
using async_test::run_on;

TEST(ParallelMap, returns_values_in_input_order) {
  Result<std::vector<int>> squares = run_on(2, []() -> Task<std::vector<int>> {
    co_return co_await parallel_map(std::vector<int>{5, 1, 4, 2, 3}, 3, [](int n) -> Task<int> {
      for (int i = 0; i < n; ++i) co_await yield();
      co_return n* n;
    });
  });
  EXPECT_EQ(*squares, (std::vector<int>{25, 1, 16, 4, 9}));
}

TEST(ParallelMap, never_runs_more_than_the_limit_and_reaches_it) {
  std::atomic<int> running = 0;
  std::atomic<int> most = 0;
  Result<> result = run_on(2, [&]() -> Task<> {
    co_await parallel_map(std::views::iota(0, 200), 4, [&](int i) -> Task<> {
      const int now = ++running;
      for (int seen = most; seen < now && !most.compare_exchange_weak(seen, now);) {
      }
      // The first four wait for each other.
      if (i < 4) co_await testing::eventually([&] { return most >= 4; }, {.poll_interval = 0ms});
      co_await yield();
      --running;
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(most, 4);
  EXPECT_EQ(running, 0);
}

TEST(ParallelMap, uses_all_workers) {
  std::mutex mutex;
  std::set<unsigned> workers;
  Result<> spread = run_on(3, [&]() -> Task<> {
    std::atomic<int> arrived = 0;
    co_await parallel_map(std::views::iota(0, 3), 3, [&](int) -> Task<> {
      {
        std::lock_guard lock(mutex);
        workers.insert(Worker::current()->index());
      }
      ++arrived;
      co_await testing::eventually([&] { return arrived == 3; }, {.poll_interval = 0ms});
    });
  });
  EXPECT_TRUE(spread);
  EXPECT_EQ(workers.size(), 3U);
}

TEST(ParallelMap, the_first_error_cancels_the_rest_and_starts_nothing_more) {
  std::atomic<int> live = 0;
  std::atomic<int> started = 0;
  Result<> result = run_on(2, [&]() -> Task<> {
    Result<std::vector<int>> mapped = co_await parallel_map(std::views::iota(0, 100), 2, [&](int i) -> Task<int> {
                                        ++started;
                                        Counted counted(live);
                                        if (i == 1) co_await Error::unavailable("item 1");
                                        co_await Channel<int>().receive();
                                        co_return i;
                                      }).result();
    EXPECT_EQ(mapped.error(), Error::unavailable("item 1"));
    EXPECT_EQ(live, 0);
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(started, 2);
}

TEST(ParallelMap, rethrows_panic_after_all_items_finish) {
  std::atomic<int> live = 0;
  EXPECT_THROW((void)run_on(2,
                            [&]() -> Task<> {
                              co_await parallel_map(std::views::iota(0, 2), 2, [&](int i) -> Task<> {
                                Counted counted(live);
                                if (i == 0) throw std::runtime_error("bug");
                                co_await Channel<int>().receive();
                              });
                            }),
               std::runtime_error);
  EXPECT_EQ(live, 0);
}

TEST(ParallelMap, propagates_caller_deadline) {
  std::atomic<int> live = 0;
  Result<> result = run_on(2, [&]() -> Task<> {
    Result<> mapped = co_await with_timeout(1ms, parallel_map(std::views::iota(0, 100), 8,
                                                              [&](int) -> Task<> {
                                                                Counted counted(live);
                                                                co_await Channel<int>().receive();
                                                              }))
                          .result();
    EXPECT_EQ(mapped.error().code(), Code::kDeadlineExceeded);
    EXPECT_EQ(live, 0);
  });
  EXPECT_TRUE(result);
}

TEST(ParallelMap, empty_input_returns_empty_and_zero_limit_panics) {
  auto same = [](int n) -> Task<int> { co_return n; };
  Result<std::vector<int>> none =
      run_on(1, [&]() -> Task<std::vector<int>> { co_return co_await parallel_map(std::vector<int>(), 5, same); });
  EXPECT_TRUE(none->empty());
  EXPECT_THROW((void)run_on(1, [&]() -> Task<> { co_await parallel_map(std::vector<int>{1}, 0, same); }), Panic);
}

TEST(ParallelMap, moves_from_containers_but_not_from_views) {
  std::vector<std::string> kept = {"a", "b"};
  Result<> result = run_on(1, [&]() -> Task<> {
    std::vector<std::unique_ptr<int>> owned;
    owned.push_back(std::make_unique<int>(6));
    auto read = [](std::unique_ptr<int> item) -> Task<int> { co_return *item; };
    EXPECT_EQ(co_await parallel_map(std::move(owned), 1, read), (std::vector<int>{6}));
    auto pass = [](std::string item) -> Task<std::string> { co_return item + "!"; };
    const std::vector<std::string> passed = co_await parallel_map(std::views::all(kept), 2, pass);
    EXPECT_EQ(passed, (std::vector<std::string>{"a!", "b!"}));
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(kept, (std::vector<std::string>{"a", "b"}));
}

}  // namespace
}  // namespace skerry
