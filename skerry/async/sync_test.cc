// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/sync.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "skerry/async/go.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/testing/eventually.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::run_on;
using async_test::until_waiting;
using skerry::testing::eventually;

#if defined(SKERRY_SANITIZED)
constexpr int kSyncRounds = 1000;
#else
constexpr int kSyncRounds = 10'000;
#endif

TEST(Mutex, excludes_tasks_of_all_workers) {
  int inside = 0;
  int counter = 0;
  Result<> result = run_on(4, [&]() -> Task<> {
    Mutex mutex;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 8; ++i) {
        scope.go_on(Runtime::current().worker(i % 4), [&]() -> Task<> {
          for (int n = 0; n < kSyncRounds / 4; ++n) {
            auto guard = co_await mutex.lock();
            EXPECT_EQ(++inside, 1);
            if (n % 16 == 0) co_await yield();
            ++counter;
            --inside;
          }
        });
      }
      co_return;
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(counter, 8 * (kSyncRounds / 4));
}

struct CountedMutex {
  Mutex mutex;
  std::atomic<int> turns = 0;
};

Task<> count_inside(CountedMutex* counted, int times, int* count) {
  for (int i = 0; i < times; ++i) {
    auto guard = co_await counted->mutex.lock();
    ++*count;
    counted->turns.fetch_add(1, std::memory_order_relaxed);
  }
}

// A mutex long used by one worker takes a biased fast path until another contends, which can happen at any time.
TEST(Mutex, excludes_another_worker_during_biased_use) {
  constexpr int kMostTimes = 400;
  const int rounds = kSyncRounds / 10;
  int counted = 0;
  int expected = 0;
  Result<> result = run_on(2, [&]() -> Task<> {
    for (int round = 0; round < rounds; ++round) {
      CountedMutex mutex;
      expected += kMostTimes + 3;
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go(count_inside, &mutex, kMostTimes, &counted);
        scope.go_on(Runtime::current().worker(1), [&]() -> Task<> {
          while (mutex.turns.load(std::memory_order_relaxed) < round % kMostTimes) co_await yield();
          co_await count_inside(&mutex, 3, &counted);
        });
        co_return;
      });
    }
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(counted, expected);
}

TEST(Mutex, biased_mutex_can_be_handed_over_and_released_elsewhere) {
  std::vector<int> order;
  Result<> result = run_on(2, [&]() -> Task<> {
    Mutex mutex;
    for (int i = 0; i < 1000; ++i) auto guard = co_await mutex.lock();
    auto guard = co_await mutex.lock();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go_on(Runtime::current().worker(1), [&]() -> Task<> {
        auto moved = std::move(guard);
        scope.go([&]() -> Task<> {
          auto own = co_await mutex.lock();
          order.push_back(2);
        });
        co_await until_waiting("mutex", 1);
        order.push_back(1);
        moved.unlock();
      });
      co_return;
    });
    auto again = co_await mutex.lock();
    order.push_back(3);
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(order, (std::vector<int>{1, 2, 3}));
}

TEST(Mutex, is_granted_in_fifo_order) {
  std::vector<int> order;
  Result<> result = run_on(1, [&]() -> Task<> {
    Mutex mutex;
    auto guard = co_await mutex.lock();
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 5; ++i) {
        scope.go([&, i]() -> Task<> {
          auto own = co_await mutex.lock();
          order.push_back(i);
          co_await yield();
        });
      }
      co_await until_waiting("mutex", 5);
      guard.unlock();
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(order, (std::vector<int>{0, 1, 2, 3, 4}));
}

TEST(Mutex, is_released_by_an_error_and_a_cancellation_of_its_holder) {
  Result<> result = run_on(1, []() -> Task<> {
    Mutex mutex;
    auto fail_inside = [](Mutex* lock) -> Task<> {
      auto guard = co_await lock->lock();
      co_await Error::aborted("inside");
    };
    auto sleep_inside = [](Mutex* lock) -> Task<> {
      auto guard = co_await lock->lock();
      co_await sleep(24h);
    };
    (void)co_await fail_inside(&mutex).result();
    (void)co_await with_timeout(1ms, sleep_inside(&mutex)).result();
    auto guard = co_await mutex.lock();
  });
  EXPECT_TRUE(result);
}

TEST(Mutex, lock_loop_does_not_starve_other_tasks) {
  bool ran = false;
  Result<> result = run_on(1, [&]() -> Task<> {
    go([&]() -> Task<> {
      ran = true;
      co_return;
    });
    Mutex mutex;
    for (int i = 0; i < 1000 && !ran; ++i) auto guard = co_await mutex.lock();
  });
  EXPECT_TRUE(result);
  EXPECT_TRUE(ran);
}

TEST(Semaphore, limits_concurrency_to_permit_count) {
  std::atomic<int> inside = 0;
  std::atomic<int> most = 0;
  Result<> result = run_on(4, [&]() -> Task<> {
    Semaphore semaphore(3);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 20; ++i) {
        scope.go_on(Runtime::current().worker(i % 4), [&]() -> Task<> {
          for (int n = 0; n < 50; ++n) {
            co_await semaphore.acquire();
            const int now = ++inside;
            int before = most;
            while (now > before && !most.compare_exchange_weak(before, now)) {
            }
            co_await yield();
            --inside;
            semaphore.release();
          }
        });
      }
      co_return;
    });
    EXPECT_EQ(semaphore.available(), 3U);
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(most, 3);
}

TEST(Semaphore, a_large_request_at_the_head_is_not_overtaken) {
  std::vector<int> order;
  Result<> result = run_on(1, [&]() -> Task<> {
    Semaphore semaphore(2);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        co_await semaphore.acquire(5);
        order.push_back(5);
        semaphore.release(5);
      });
      co_await until_waiting("semaphore", 1);
      scope.go([&]() -> Task<> {
        co_await semaphore.acquire(1);
        order.push_back(1);
      });
      co_await until_waiting("semaphore", 2);
      EXPECT_FALSE(semaphore.try_acquire(1)) << "somebody waits before";
      semaphore.release(3);
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(order, (std::vector<int>{5, 1}));
}

TEST(Semaphore, cancelling_large_request_unblocks_smaller_ones) {
  Result<> result = run_on(1, []() -> Task<> {
    Semaphore semaphore(1);
    bool give_up = false;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        (void)co_await with_scope([&](Scope& large) -> Task<> {
          large.go([&]() -> Task<> { co_await semaphore.acquire(10); });
          co_await eventually([&] { return give_up; }, {.poll_interval = 0ms});
          large.cancel();
        }).result();
      });
      co_await until_waiting("semaphore", 1);
      scope.go([&]() -> Task<> { co_await semaphore.acquire(1); });
      co_await until_waiting("semaphore", 2);
      give_up = true;
    });
  });
  EXPECT_TRUE(result);
}

TEST(Event, wakes_all_waiters_and_stays_set_until_reset) {
  int woken = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    Event event;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 10; ++i) {
        scope.go([&]() -> Task<> {
          co_await event.wait();
          ++woken;
        });
      }
      co_await until_waiting("event", 10);
      event.set();
    });
    co_await event.wait();
    EXPECT_TRUE(event.is_set());
    event.reset();
    EXPECT_FALSE(event.is_set());
    Result<> again = co_await with_timeout(1ms, [](Event* e) -> Task<> { co_await e->wait(); }(&event)).result();
    EXPECT_FALSE(again);
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(woken, 10);
}

// A task woken by set() or release() may destroy the object before that call returns.
TEST(Event, may_be_destroyed_by_the_task_that_it_woke) {
  Result<> result = run_on(2, []() -> Task<> {
    for (int i = 0; i < kSyncRounds; ++i) {
      auto event = std::make_unique<Event>();
      go_on(
          Runtime::current().worker(1), "setter",
          [](Event* target) -> Task<> {
            target->set();
            co_return;
          },
          event.get());
      co_await event->wait();
      event.reset();
    }
  });
  EXPECT_TRUE(result);
}

TEST(Semaphore, may_be_destroyed_by_the_task_that_it_woke) {
  Result<> result = run_on(2, []() -> Task<> {
    for (int i = 0; i < kSyncRounds; ++i) {
      auto semaphore = std::make_unique<Semaphore>(0);
      go_on(
          Runtime::current().worker(1), "releaser",
          [](Semaphore* target) -> Task<> {
            target->release();
            co_return;
          },
          semaphore.get());
      co_await semaphore->acquire();
      semaphore.reset();
    }
  });
  EXPECT_TRUE(result);
}

TEST(Event, can_be_set_from_non_worker_thread) {
  Result<> result = run_on(1, []() -> Task<> {
    Event event;
    std::thread thread([&] { event.set(); });
    co_await event.wait();
    thread.join();
  });
  EXPECT_TRUE(result);
}

}  // namespace
}  // namespace skerry
