// SPDX-License-Identifier: Apache-2.0
//
// The value types that a channel supports, at every capacity.
#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <variant>

#include "skerry/async/channel.h"
#include "skerry/async/scope.h"
#include "skerry/async/select.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using async_test::run_on;
using async_test::until_waiting;

/// Sends and receives a value without blocking, both directly and through select.
template <class T, class... Args>
T through_a_channel(Args&&... args) {
  Channel<T> channel(1);
  EXPECT_FALSE(channel.try_receive().has_value());
  EXPECT_TRUE(channel.try_send(T(std::forward<Args>(args)...)));
  Result<T> got = run_on(1, [&]() -> Task<T> {
    std::optional<T> value = co_await channel.receive();
    std::size_t sent = co_await select(channel.on_send(std::move(*value)), otherwise());
    EXPECT_EQ(sent, 0U);
    std::optional<T> again;
    std::size_t received = co_await select(channel.on_receive(again), otherwise());
    EXPECT_EQ(received, 0U);
    co_return std::move(*again);
  });
  return std::move(*got);
}

TEST(ChannelValues, supports_any_movable_type) {
  struct Shape {
    virtual ~Shape() = default;
    virtual int corners() const = 0;
  };
  struct Square final : Shape {
    int corners() const override { return 4; }
  };
  EXPECT_TRUE(through_a_channel<bool>(true));
  EXPECT_EQ(through_a_channel<std::int64_t>(1LL << 40), 1LL << 40);
  EXPECT_EQ(through_a_channel<std::string>("a string that is too long to lie in its object"),
            "a string that is too long to lie in its object");
  EXPECT_EQ(through_a_channel<std::unique_ptr<Shape>>(std::make_unique<Square>())->corners(), 4);
  EXPECT_EQ(through_a_channel<std::function<int()>>([] { return 9; })(), 9);
  const auto large = through_a_channel<std::array<char, 100'000>>(std::array<char, 100'000>{'x'});
  EXPECT_EQ(large.front(), 'x');
}

TEST(ChannelValues, counts_empty_values) {
  Channel<std::monostate> channel(3);
  EXPECT_TRUE(channel.try_send({}) && channel.try_send({}) && channel.try_send({}));
  EXPECT_FALSE(channel.try_send({}));
  EXPECT_EQ(channel.size(), 3U);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(channel.try_receive().has_value());
  EXPECT_FALSE(channel.try_receive().has_value());
}

/// A request that carries its reply channel and a channel for the next request.
struct Request {
  int number;
  Channel<int> answer;
  Channel<Request> next;
};

TEST(ChannelValues, can_contain_channels_of_their_own_type) {
  Result<int> sum = run_on(1, []() -> Task<int> {
    Channel<Request> requests(0);
    int total = 0;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go(
          [](Channel<Request> in) -> Task<> {
            while (in) {
              std::optional<Request> request = co_await in.receive();
              co_await request->answer.send(request->number * 2);
              in = request->next;
            }
          },
          requests);
      Channel<Request> to = requests;
      for (int i = 1; i <= 10; ++i) {
        const Channel<int> answer(0);
        const Channel<Request> next = i < 10 ? Channel<Request>(0) : Channel<Request>();
        co_await to.send({i, answer, next});
        std::optional<int> doubled = co_await answer.receive();
        total += *doubled;
        to = next;
      }
    });
    co_return total;
  });
  EXPECT_EQ(*sum, 110);
}

/// Checks all properties of a channel with this capacity.
Task<> check_capacity(std::size_t capacity) {
  Channel<int> channel(capacity);
  EXPECT_EQ(channel.capacity(), capacity);
  EXPECT_FALSE(channel.try_receive().has_value()) << "empty";
  for (std::size_t i = 0; i < capacity; ++i) {
    EXPECT_EQ(channel.size(), i);
    EXPECT_TRUE(channel.try_send(static_cast<int>(i)));
  }
  EXPECT_FALSE(channel.try_send(-1)) << "full";
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> {
      co_await channel.send(static_cast<int>(capacity));
      channel.close();
    });
    co_await until_waiting("channel send", 1);
    EXPECT_EQ(channel.size(), capacity) << "who waits is not counted";
    for (std::size_t i = 0; i <= capacity; ++i) {
      std::optional<int> value = co_await channel.receive();
      EXPECT_EQ(value, static_cast<int>(i));
    }
    for (int i = 0; i < 3; ++i) {
      std::optional<int> value = co_await channel.receive();
      EXPECT_FALSE(value.has_value());
    }
  });
  EXPECT_TRUE(channel.is_drained());
}

TEST(ChannelValues, preserves_order_at_any_capacity) {
  Result<> result = run_on(1, []() -> Task<> {
    for (std::size_t capacity = 0; capacity < 200; ++capacity) co_await check_capacity(capacity);
  });
  EXPECT_TRUE(result);
}

}  // namespace
}  // namespace skerry
