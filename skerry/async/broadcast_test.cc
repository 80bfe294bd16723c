// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/broadcast.h"

#include <gtest/gtest.h>

#include <array>
#include <optional>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using async_test::run_on;
using async_test::until_waiting;

template <class T>
Task<std::vector<T>> receive_all(typename Broadcast<T>::Subscription subscription) {
  std::vector<T> values;
  while (std::optional<T> value = co_await subscription.receive()) values.push_back(*value);
  co_return values;
}

TEST(Broadcast, subscribers_receive_every_value_sent_after_subscribing) {
  Result<> result = run_on(1, []() -> Task<> {
    Broadcast<int> numbers;
    co_await numbers.send(0);
    auto early = numbers.subscribe();
    co_await numbers.send(1);
    auto late = numbers.subscribe();
    co_await numbers.send(2);
    EXPECT_EQ(numbers.subscribers(), 2U);
    numbers.close();
    std::vector<int> all = co_await receive_all<int>(std::move(early));
    EXPECT_EQ(all, (std::vector<int>{1, 2}));
    std::vector<int> last = co_await receive_all<int>(std::move(late));
    EXPECT_EQ(last, (std::vector<int>{2}));
  });
  EXPECT_TRUE(result);
}

TEST(Broadcast, a_slow_subscriber_misses_the_oldest_values_which_are_counted) {
  Result<> result = run_on(1, []() -> Task<> {
    Broadcast<int> numbers({.buffer = 3});
    auto slow = numbers.subscribe();
    auto quick = numbers.subscribe();
    for (int i = 0; i < 10; ++i) {
      co_await numbers.send(i);
      EXPECT_EQ(quick.try_receive(), i);
    }
    EXPECT_EQ(slow.missed(), 7U);
    EXPECT_EQ(quick.missed(), 0U);
    EXPECT_EQ(numbers.missed(), 7U);
    for (int i = 7; i < 10; ++i) EXPECT_EQ(slow.try_receive(), i);
    EXPECT_FALSE(slow.try_receive().has_value());
  });
  EXPECT_TRUE(result);
}

TEST(Broadcast, slow_subscriber_can_apply_backpressure) {
  Result<> result = run_on(1, []() -> Task<> {
    Broadcast<int> numbers({.buffer = 2, .slow = SlowSubscriber::kHoldsUp});
    auto slow = numbers.subscribe();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        for (int i = 0; i < 5; ++i) co_await numbers.send(i);
      });
      co_await until_waiting("select", 1);
      for (int i = 0; i < 5; ++i) {
        std::optional<int> value = co_await slow.receive();
        EXPECT_EQ(value, i);
      }
    });
    EXPECT_EQ(slow.missed(), 0U);
  });
  EXPECT_TRUE(result);
}

TEST(Broadcast, blocked_sender_resumes_on_unsubscribe) {
  Result<> result = run_on(1, []() -> Task<> {
    Broadcast<int> numbers({.buffer = 1, .slow = SlowSubscriber::kHoldsUp});
    std::optional slow(numbers.subscribe());
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        for (int i = 0; i < 5; ++i) co_await numbers.send(i);
      });
      co_await until_waiting("select", 1);
      slow.reset();
    });
    EXPECT_EQ(numbers.subscribers(), 0U);
  });
  EXPECT_TRUE(result);
}

TEST(Broadcast, all_subscribers_see_the_values_of_many_senders_in_one_order) {
  for (SlowSubscriber slow : {SlowSubscriber::kMissesOldest, SlowSubscriber::kHoldsUp}) {
    std::array<std::vector<int>, 4> got;
    Result<> result = run_on(2, [&]() -> Task<> {
      // The dropping mode buffers all values, so neither mode loses any.
      Broadcast<int> numbers({.buffer = slow == SlowSubscriber::kHoldsUp ? 2U : 4000U, .slow = slow});
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (std::size_t i = 0; i < got.size(); ++i) {
          scope.go_on(
              Runtime::current().worker(i % 2),
              [&got, i](Broadcast<int>::Subscription subscription) -> Task<> {
                got[i] = co_await receive_all<int>(std::move(subscription));
              },
              numbers.subscribe());
        }
        co_await with_scope([&](Scope& senders) -> Task<> {
          for (int i = 0; i < 4; ++i) {
            senders.go_on(Runtime::current().worker(static_cast<std::size_t>(i) % 2), [&numbers, i]() -> Task<> {
              for (int n = 0; n < 1000; ++n) co_await numbers.send(i * 1000 + n);
            });
          }
          co_return;
        });
        numbers.close();
      });
    });
    EXPECT_TRUE(result);
    EXPECT_EQ(got[0].size(), 4000U);
    for (const std::vector<int>& each : got) EXPECT_EQ(each, got[0]);
  }
}

TEST(Broadcast, closes_when_last_handle_is_destroyed) {
  Result<> result = run_on(1, []() -> Task<> {
    std::optional<Broadcast<int>::Subscription> subscription;
    {
      const Broadcast<int> numbers;
      subscription.emplace(numbers.subscribe());
      co_await numbers.send(1);
    }
    std::vector<int> values = co_await receive_all<int>(std::move(*subscription));
    EXPECT_EQ(values, (std::vector<int>{1}));
  });
  EXPECT_TRUE(result);
}

TEST(Broadcast, after_close_send_panics_and_new_subscribers_see_end_of_stream) {
  Broadcast<int> numbers;
  numbers.close();
  EXPECT_THROW(numbers.close(), Panic);
  EXPECT_THROW((void)run_on(1, [&]() -> Task<> { co_await numbers.send(1); }), Panic);
  EXPECT_EQ(numbers.subscribers(), 0U);
  Result<> result = run_on(1, [&]() -> Task<> {
    std::vector<int> values = co_await receive_all<int>(numbers.subscribe());
    EXPECT_TRUE(values.empty());
  });
  EXPECT_TRUE(result);
  EXPECT_THROW(Broadcast<int>({.buffer = 0}), Panic);
}

}  // namespace
}  // namespace skerry
