// SPDX-License-Identifier: Apache-2.0
//
// Send and receive ends, and moved-from handles. See channel_misuse.cc for operations that the ends forbid.
#include "skerry/async/channel_ends.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/select.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using async_test::run_on;

Task<> produce(SendChannel<int> out, int count) {
  for (int i = 0; i < count; ++i) co_await out.send(i);
  out.close();
}

Task<std::vector<int>> collect(ReceiveChannel<int> in) {
  std::vector<int> values;
  while (std::optional<int> value = co_await in.receive()) values.push_back(*value);
  co_return values;
}

TEST(ChannelEnds, channel_converts_to_either_end) {
  Result<std::vector<int>> got = run_on(1, []() -> Task<std::vector<int>> {
    Channel<int> channel(0);
    std::vector<int> values;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go(produce, channel, 4);
      values = co_await collect(channel);
    });
    co_return values;
  });
  EXPECT_EQ(*got, (std::vector<int>{0, 1, 2, 3}));
}

TEST(ChannelEnds, both_ends_refer_to_the_same_channel) {
  Channel<std::string> channel(2);
  SendChannel<std::string> out = channel;
  ReceiveChannel<std::string> in = channel;
  EXPECT_TRUE(out && in);
  EXPECT_TRUE(out == channel && in == channel);
  EXPECT_FALSE(out == Channel<std::string>(2));
  std::string value = "one";
  EXPECT_TRUE(out.try_send(value) && out.try_send("two"));
  EXPECT_EQ(in.size(), 2U);
  EXPECT_EQ(out.capacity(), 2U);
  out.close();
  EXPECT_FALSE(out.close_once());
  EXPECT_TRUE(in.is_closed());
  EXPECT_EQ(in.try_receive(), "one");
  EXPECT_FALSE(in.is_drained());
  EXPECT_EQ(in.try_receive(), "two");
  EXPECT_TRUE(in.is_drained());
}

TEST(ChannelEnds, the_ends_of_a_nil_channel_are_nil) {
  SendChannel<int> out;
  ReceiveChannel<int> in;
  EXPECT_TRUE(out == Channel<int>() && in == Channel<int>());
  EXPECT_FALSE(out || in);
  EXPECT_FALSE(in.is_drained());
  EXPECT_THROW(out.close(), Panic);
}

TEST(ChannelEnds, ends_work_in_select) {
  Result<> result = run_on(1, []() -> Task<> {
    Channel<int> channel(1);
    SendChannel<int> out = channel;
    ReceiveChannel<int> in = channel;
    std::optional<int> value;
    std::size_t index = co_await select(in.on_receive(value), out.on_send(7));
    EXPECT_EQ(index, 1U);
    index = co_await select(in.on_receive(value), out.on_send(8));
    EXPECT_EQ(index, 0U);
    EXPECT_EQ(value, 7);
  });
  EXPECT_TRUE(result);
}

TEST(MovedChannel, use_panics_with_task_name) {
  Channel<int> channel(1);
  Channel<int> moved = std::move(channel);
  std::optional<int> slot;
  // NOLINTBEGIN(bugprone-use-after-move): this is the mistake.
  EXPECT_THROW((void)channel.receive(), Panic);
  EXPECT_THROW((void)channel.send(1), Panic);
  EXPECT_THROW((void)channel.try_receive(), Panic);
  EXPECT_THROW((void)channel.try_send(1), Panic);
  EXPECT_THROW((void)channel.on_receive(slot), Panic);
  EXPECT_THROW((void)channel.on_send(1), Panic);
  EXPECT_THROW(channel.close(), Panic);
  std::string message;
  Result<> result = run_on(1, [&]() -> Task<> {
    try {
      (void)co_await channel.receive();
    } catch (const Panic& panic) {
      message = panic.what();
    }
  });
  // NOLINTEND(bugprone-use-after-move)
  EXPECT_TRUE(result);
  EXPECT_NE(message.find("moved from"), std::string::npos) << message;
  EXPECT_NE(message.find("\"main\""), std::string::npos) << message;
}

TEST(MovedChannel, can_be_inspected_and_assigned) {
  Channel<int> channel(1);
  Channel<int> moved = std::move(channel);
  // NOLINTBEGIN(bugprone-use-after-move): what is allowed.
  EXPECT_FALSE(channel);
  EXPECT_FALSE(channel.close_once());
  EXPECT_EQ(channel.size(), 0U);
  channel = moved;
  EXPECT_TRUE(channel.try_send(5));
  EXPECT_EQ(moved.try_receive(), 5);
  channel = std::move(moved);
  EXPECT_TRUE(channel.try_send(6));
  moved = Channel<int>();
  EXPECT_FALSE(moved.try_send(7)) << "nil, and no mistake";
  // NOLINTEND(bugprone-use-after-move)
}

}  // namespace
}  // namespace skerry
