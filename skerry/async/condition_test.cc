// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/condition.h"

#include <gtest/gtest.h>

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

TEST(Condition, passes_every_item_between_producers_and_consumers_of_all_workers) {
  constexpr int kItems = 200;
  int queued = 0;
  int taken = 0;
  Result<> result = run_on(4, [&]() -> Task<> {
    Mutex mutex;
    Condition changed;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 4; ++i) {
        scope.go_on(Runtime::current().worker(i), [&]() -> Task<> {
          for (int n = 0; n < kItems; ++n) {
            auto guard = co_await mutex.lock();
            while (queued == 0) co_await changed.wait(guard);
            EXPECT_TRUE(guard.holds());
            --queued;
            ++taken;
          }
        });
        scope.go_on(Runtime::current().worker(3 - i), [&]() -> Task<> {
          for (int n = 0; n < kItems; ++n) {
            auto guard = co_await mutex.lock();
            ++queued;
            changed.notify_one();
          }
        });
      }
      co_return;
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(queued, 0);
  EXPECT_EQ(taken, 4 * kItems);
}

TEST(Condition, notifies_one_in_fifo_order_then_all) {
  std::vector<int> order;
  Result<> result = run_on(1, [&]() -> Task<> {
    Mutex mutex;
    Condition condition;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 4; ++i) {
        scope.go([&, i]() -> Task<> {
          auto guard = co_await mutex.lock();
          co_await condition.wait(guard);
          order.push_back(i);
        });
      }
      co_await until_waiting("condition", 4);
      condition.notify_one();
      co_await testing::eventually([&] { return order.size() == 1; }, {.poll_interval = 0ms});
      co_await until_waiting("condition", 3);
      condition.notify_all();
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(order, (std::vector<int>{0, 1, 2, 3}));
}

TEST(Condition, drops_notification_without_waiters) {
  Result<> result = run_on(1, []() -> Task<> {
    Mutex mutex;
    Condition condition;
    condition.notify_one();
    condition.notify_all();
    auto guard = co_await mutex.lock();
    Result<> ended = co_await with_timeout(1ms, condition.wait(guard)).result();
    EXPECT_FALSE(ended);
  });
  EXPECT_TRUE(result);
}

TEST(Condition, leaves_the_guard_empty_and_the_mutex_free_when_it_is_cancelled) {
  Result<> result = run_on(1, []() -> Task<> {
    Mutex mutex;
    Condition condition;
    for (auto limit : {0ms, 1ms}) {
      auto guard = co_await mutex.lock();
      Result<> ended = co_await with_timeout(limit, condition.wait(guard)).result();
      EXPECT_FALSE(ended);
      EXPECT_FALSE(guard.holds());
      auto free = co_await mutex.lock();
    }
  });
  EXPECT_TRUE(result);
}

// The first waiter is notified, blocks on the mutex and is cancelled, so the second one gets the notification.
TEST(Condition, forwards_notification_if_waiter_is_cancelled_before_relocking) {
  bool heard = false;
  Result<> result = run_on(1, [&]() -> Task<> {
    Mutex mutex;
    Condition condition;
    co_await with_scope([&](Scope& outer) -> Task<> {
      Scope* inner = nullptr;
      outer.go([&]() -> Task<> {
        (void)co_await with_scope([&](Scope& scope) -> Task<> {
          inner = &scope;
          auto guard = co_await mutex.lock();
          co_await condition.wait(guard);
        }).result();
      });
      co_await until_waiting("condition", 1);
      outer.go([&]() -> Task<> {
        auto guard = co_await mutex.lock();
        co_await condition.wait(guard);
        heard = true;
      });
      co_await until_waiting("condition", 2);
      auto guard = co_await mutex.lock();
      condition.notify_one();
      co_await until_waiting("mutex", 1);
      inner->cancel();
      co_await until_waiting("mutex", 1);
      guard.unlock();
      co_await testing::eventually([&] { return heard; }, {.poll_interval = 0ms});
    });
  });
  EXPECT_TRUE(result);
  EXPECT_TRUE(heard);
}

}  // namespace
}  // namespace skerry
