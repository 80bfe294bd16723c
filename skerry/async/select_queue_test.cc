// SPDX-License-Identifier: Apache-2.0
//
// Selects in channel wait queues: the service order, and that selects completed on another channel do not block other
// waiters. See select_test.cc for case selection.
#include <gtest/gtest.h>

#include <array>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/select.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using async_test::run_on;
using async_test::until_waiting;

TEST(SelectQueue, dequeuing_duplicate_cases_keeps_later_waiters) {
  Result<> result = run_on(1, []() -> Task<> {
    Channel<int> twice(0);
    Channel<int> other(0);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        std::optional<int> value;
        std::size_t index = co_await select(twice.on_receive(value), twice.on_receive(value), other.on_receive(value));
        EXPECT_EQ(index, 2U);
      });
      co_await until_waiting("select", 1);
      for (int i = 0; i < 2; ++i) {
        scope.go([&]() -> Task<> {
          std::optional<int> value = co_await twice.receive();
          EXPECT_EQ(value, 8);
        });
      }
      co_await until_waiting("channel receive", 2);
      co_await other.send(7);
      co_await twice.send(8);
      co_await twice.send(8);
    });
  });
  EXPECT_TRUE(result);
}

TEST(SelectQueue, skips_selects_completed_on_another_channel) {
  std::vector<int> got;
  Result<> result = run_on(1, [&]() -> Task<> {
    Channel<int> shared(0);
    Channel<int> own(0);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 10; ++i) {
        scope.go([&]() -> Task<> {
          std::optional<int> value;
          std::size_t index = co_await select(shared.on_receive(value), own.on_receive(value));
          EXPECT_EQ(index, 1U);
        });
      }
      co_await until_waiting("select", 10);
      scope.go([&]() -> Task<> {
        std::optional<int> value = co_await shared.receive();
        got.push_back(*value);
      });
      co_await until_waiting("channel receive", 1);
      // All ten are claimed but have not run yet when the value for the next waiter arrives.
      for (int i = 0; i < 10; ++i) EXPECT_TRUE(own.try_send(i));
      EXPECT_TRUE(shared.try_send(42));
      EXPECT_FALSE(shared.try_send(43));
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(got, (std::vector<int>{42}));
}

using Partner = Task<> (*)(Channel<int>);

Task<> send_five(Channel<int> out) { co_await out.send(5); }
Task<> select_to_send_five(Channel<int> out) { co_await select(out.on_send(5)); }
Task<> select_to_send_five_or_else(Channel<int> out) {
  const Channel<int> silent(0);
  co_await select(silent.on_send(6), out.on_send(5));
}
Task<> receive_five(Channel<int> in) {
  std::optional<int> value = co_await in.receive();
  EXPECT_EQ(value, 5);
}
Task<> select_to_receive_five(Channel<int> in) {
  std::optional<int> value;
  co_await select(in.on_receive(value));
  EXPECT_EQ(value, 5);
}
Task<> select_to_receive_five_or_else(Channel<int> in) {
  const Channel<int> silent(0);
  std::optional<int> value;
  std::optional<int> none;
  co_await select(in.on_receive(value), silent.on_receive(none));
  EXPECT_EQ(value, 5);
}

TEST(SelectQueue, plain_operations_and_selects_pair_up_in_either_order) {
  const std::array<Partner, 3> senders{send_five, select_to_send_five, select_to_send_five_or_else};
  const std::array<Partner, 3> receivers{receive_five, select_to_receive_five, select_to_receive_five_or_else};
  Result<> result = run_on(1, [&]() -> Task<> {
    for (const Partner& sender : senders) {
      for (const Partner& receiver : receivers) {
        for (const auto& [first, second] : {std::pair(sender, receiver), std::pair(receiver, sender)}) {
          Channel<int> channel(0);
          co_await with_scope([&](Scope& scope) -> Task<> {
            scope.go(first, channel);
            for (int i = 0; i < 3; ++i) co_await yield();
            co_await second(channel);
          });
        }
      }
    }
  });
  EXPECT_TRUE(result);
}

TEST(SelectQueue, a_value_offered_on_several_channels_is_sent_on_one) {
  constexpr int kValues = 20'000;
  std::vector<int> times(kValues);
  Result<> result = run_on(2, [&]() -> Task<> {
    std::array<Channel<int>, 4> channels{Channel<int>(0), Channel<int>(0), Channel<int>(1), Channel<int>(0)};
    Channel<int> merged(0);
    co_await with_scope([&](Scope& scope) -> Task<> {
      co_await with_scope([&](Scope& movers) -> Task<> {
        for (const Channel<int>& from : channels) {
          movers.go_on(Runtime::current().worker(1), [from, merged]() -> Task<> {
            while (std::optional<int> value = co_await from.receive()) co_await merged.send(*value);
          });
        }
        scope.go([&]() -> Task<> {
          while (std::optional<int> value = co_await merged.receive()) ++times[static_cast<std::size_t>(*value)];
        });
        for (int i = 0; i < kValues; ++i) {
          co_await select(channels[0].on_send(i), channels[1].on_send(i), channels[2].on_send(i),
                          channels[3].on_send(i));
        }
        for (const Channel<int>& channel : channels) channel.close();
      });
      merged.close();
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(std::ranges::count(times, 1), kValues);
}

Task<> only_send(Channel<int> channel) { co_await channel.send(1); }
Task<> only_receive(Channel<int> channel) { (void)co_await channel.receive(); }
Task<> select_send(Channel<int> channel) { co_await select(channel.on_send(1)); }
Task<> select_receive(Channel<int> channel) {
  std::optional<int> value;
  co_await select(channel.on_receive(value));
}
Task<> select_default(Channel<int> channel) {
  std::optional<int> value;
  co_await select(channel.on_receive(value), channel.on_send(1), otherwise());
}
Task<> select_nothing(Channel<int>) { co_await select(); }

/// How an operation behaves without a peer.
struct Lonely {
  const char* what;
  bool waits;
  Task<> (*operation)(Channel<int>);
  Channel<int> channel;
};

std::vector<Lonely> lonely_operations() {
  const Channel<int> nil;
  const Channel<int> unbuffered(0);
  const Channel<int> empty(1);
  const Channel<int> full(1);
  (void)full.try_send(1);
  const Channel<int> closed(0);
  closed.close();
  return {{"send on nil", true, only_send, nil},
          {"receive from nil", true, only_receive, nil},
          {"select to send on nil", true, select_send, nil},
          {"select to receive from nil", true, select_receive, nil},
          {"select on nil with default", false, select_default, nil},
          {"select of nothing", true, select_nothing, nil},
          {"send without a buffer", true, only_send, unbuffered},
          {"receive without a buffer", true, only_receive, unbuffered},
          {"select to send without a buffer", true, select_send, unbuffered},
          {"select to receive without a buffer", true, select_receive, unbuffered},
          {"select without a buffer with default", false, select_default, unbuffered},
          {"receive from an empty buffer", true, only_receive, empty},
          {"select to receive from an empty buffer", true, select_receive, empty},
          {"send into an empty buffer", false, only_send, empty},
          {"send into a full buffer", true, only_send, full},
          {"select to send into a full buffer", true, select_send, full},
          {"receive from a full buffer", false, only_receive, full},
          {"receive from a closed channel", false, only_receive, closed},
          {"select to receive from a closed channel", false, select_receive, closed}};
}

TEST(SelectQueue, operation_blocks_iff_it_cannot_proceed) {
  Result<> result = run_on(1, []() -> Task<> {
    for (const Lonely& each : lonely_operations()) {
      bool done = false;
      (void)co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&]() -> Task<> {
          co_await each.operation(each.channel);
          done = true;
        });
        for (int i = 0; i < 5; ++i) co_await yield();
        EXPECT_EQ(!done, each.waits) << each.what;
        scope.cancel();
      }).result();
    }
  });
  EXPECT_TRUE(result);
}

}  // namespace
}  // namespace skerry
