// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/select.h"

#include <gtest/gtest.h>

#include <array>
#include <cmath>
#include <vector>

#include "skerry/async/go.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::run_on;
using async_test::until_waiting;

TEST(Select, takes_the_case_that_is_ready) {
  Result<std::size_t> chosen = run_on(1, []() -> Task<std::size_t> {
    Channel<int> empty(1);
    Channel<int> full(1);
    co_await full.send(5);
    std::optional<int> a;
    std::optional<int> b;
    std::size_t index = co_await select(empty.on_receive(a), full.on_receive(b), after(1h));
    EXPECT_EQ(b, 5);
    co_return index;
  });
  EXPECT_EQ(*chosen, 1U);
}

TEST(Select, waits_for_the_first_case_that_becomes_ready_and_leaves_the_other_queues) {
  Result<> result = run_on(2, []() -> Task<> {
    Channel<int> a(0);
    Channel<int> b(0);
    for (int round = 0; round < 1000; ++round) {
      go_on(Runtime::current().worker(1), "sender", [](Channel<int> out) -> Task<> { co_await out.send(7); }, b);
      std::optional<int> from_a;
      std::optional<int> from_b;
      std::size_t index = co_await select(a.on_receive(from_a), b.on_receive(from_b));
      EXPECT_EQ(index, 1U);
      EXPECT_EQ(from_b, 7);
      // A stale waiter from a losing case would consume this value.
      EXPECT_FALSE(a.try_send(1));
      EXPECT_FALSE(b.try_send(1));
    }
  });
  EXPECT_TRUE(result);
}

TEST(Select, chooses_uniformly_among_ready_cases) {
  constexpr int kTrials = 10'000;
  std::array<int, 4> counts{};
  Result<> result = run_on(1, [&]() -> Task<> {
    std::array<Channel<int>, 4> channels{Channel<int>(kTrials), Channel<int>(kTrials), Channel<int>(kTrials),
                                         Channel<int>(kTrials)};
    for (int i = 0; i < kTrials; ++i) {
      for (const Channel<int>& channel : channels) (void)channel.try_send(i);
    }
    std::optional<int> value;
    for (int i = 0; i < kTrials; ++i) {
      std::size_t index = co_await select(channels[0].on_receive(value), channels[1].on_receive(value),
                                          channels[2].on_receive(value), channels[3].on_receive(value));
      ++counts[index];
    }
  });
  EXPECT_TRUE(result);
  // Ten standard deviations of a binomial distribution.
  const double tolerance = 10 * std::sqrt(kTrials * 0.25 * 0.75);
  for (int count : counts) EXPECT_NEAR(count, kTrials / 4.0, tolerance);
}

TEST(Select, chooses_between_two_sends_on_one_channel_at_random) {
  constexpr int kTrials = 1000;
  for (std::size_t capacity : {0, 1}) {
    int ones = 0;
    Result<> result = run_on(1, [&]() -> Task<> {
      Channel<int> channel(capacity);
      go(
          [](Channel<int> out) -> Task<> {
            for (;;) co_await select(out.on_send(0), out.on_send(1));
          },
          channel);
      for (int i = 0; i < kTrials; ++i) {
        std::optional<int> bit = co_await channel.receive();
        ones += *bit;
      }
    });
    EXPECT_TRUE(result);
    EXPECT_GT(ones, kTrials / 10);
    EXPECT_LT(ones, kTrials * 9 / 10);
  }
}

TEST(Select, cases_that_are_never_ready_do_not_make_the_choice_less_fair) {
  constexpr int kTrials = 10'000;
  std::array<int, 4> counts{};
  Result<> result = run_on(1, [&]() -> Task<> {
    const Channel<int> silent(0);
    const Channel<int> a(kTrials);
    const Channel<int> b(kTrials);
    for (int i = 0; i < kTrials; ++i) (void)(a.try_send(i) && b.try_send(i));
    std::optional<int> value;
    for (int i = 0; i < kTrials; ++i) {
      std::size_t index =
          co_await select(silent.on_receive(value), silent.on_send(1), a.on_receive(value), b.on_receive(value));
      ++counts[index];
    }
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(counts[0] + counts[1], 0);
  EXPECT_NEAR(counts[2], kTrials / 2.0, 10 * std::sqrt(kTrials * 0.25));
}

TEST(Select, evaluates_each_value_once_before_choosing) {
  std::vector<int> made;
  const auto make = [&](int value) {
    made.push_back(value);
    return value;
  };
  Result<> result = run_on(1, [&]() -> Task<> {
    const Channel<int> nil;
    const Channel<int> ready(1);
    const Channel<int> full(0);
    std::size_t index = co_await select(nil.on_send(make(1)), full.on_send(make(2)), ready.on_send(make(3)),
                                        nil.on_send(make(4)), otherwise());
    EXPECT_EQ(index, 2U);
  });
  EXPECT_TRUE(result);
  std::ranges::sort(made);
  EXPECT_EQ(made, (std::vector<int>{1, 2, 3, 4}));
}

TEST(Select, a_send_and_a_receive_in_one_select_never_match_each_other) {
  Result<> result = run_on(2, []() -> Task<> {
    Channel<int> channel(0);
    std::optional<int> value;
    std::size_t index = co_await select(channel.on_send(1), channel.on_receive(value), otherwise());
    EXPECT_EQ(index, 2U);
  });
  EXPECT_TRUE(result);
}

TEST(Select, two_selects_that_both_send_and_receive_match_each_other) {
  for (std::size_t capacity : {0, 10}) {
    Result<> result = run_on(2, [capacity]() -> Task<> {
      // Without a buffer, each task receives only the other's values.
      auto both = [](Channel<int> same, int mine, int theirs) -> Task<> {
        for (int i = 0; i < 1000; ++i) {
          std::optional<int> got;
          std::size_t first = co_await select(same.on_send(mine), same.on_receive(got));
          if (first == 1 && same.capacity() == 0) {
            EXPECT_EQ(got, theirs);
          }
          std::size_t second = co_await select(same.on_receive(got), same.on_send(mine));
          if (second == 0 && same.capacity() == 0) {
            EXPECT_EQ(got, theirs);
          }
        }
      };
      co_await with_scope([&](Scope& scope) -> Task<> {
        const Channel<int> channel(capacity);
        scope.go_on(Runtime::current().worker(0), both, channel, 1, 2);
        scope.go_on(Runtime::current().worker(1), both, channel, 2, 1);
        co_return;
      });
    });
    EXPECT_TRUE(result);
  }
}

TEST(Select, the_same_channel_may_be_in_many_cases) {
  Result<int> got = run_on(2, []() -> Task<int> {
    Channel<int> channel(0);
    Channel<int> other(0);
    go_on(
        Runtime::current().worker(1), "sender",
        [](Channel<int> out) -> Task<> {
          for (int i = 0; i < 1000; ++i) co_await out.send(1);
        },
        channel);
    int sum = 0;
    std::optional<int> value;
    for (int i = 0; i < 1000; ++i) {
      co_await select(channel.on_receive(value), other.on_receive(value), channel.on_receive(value),
                      channel.on_receive(value));
      sum += *value;
      EXPECT_FALSE(other.try_send(1));
    }
    // None of the waiters remain in the queue.
    EXPECT_FALSE(channel.try_send(1));
    co_return sum;
  });
  EXPECT_EQ(*got, 1000);
}

TEST(Select, never_chooses_the_case_of_a_nil_channel) {
  Result<> result = run_on(1, []() -> Task<> {
    Channel<int> nil;
    std::optional<int> value;
    std::size_t index = co_await select(nil.on_receive(value), nil.on_send(1), after(1ms));
    EXPECT_EQ(index, 2U);
    index = co_await select(nil.on_receive(value), otherwise());
    EXPECT_EQ(index, 1U);
  });
  EXPECT_TRUE(result);
}

TEST(Select, blocks_forever_with_no_cases_or_only_nil_channels) {
  Result<> result = run_on(1, []() -> Task<> {
    co_await with_scope([](Scope& scope) -> Task<> {
      scope.go([]() -> Task<> {
        co_await select();
        co_await Error::internal("went on");
      });
      scope.go([]() -> Task<> {
        std::optional<int> value;
        co_await select(Channel<int>().on_receive(value), Channel<int>().on_send(1));
        co_await Error::internal("went on");
      });
      co_await until_waiting("select", 2);
      scope.cancel();
    });
  });
  EXPECT_EQ(result.error().code(), Code::kCancelled);
}

TEST(Select, takes_the_default_case_only_if_no_other_is_ready) {
  Result<> result = run_on(1, []() -> Task<> {
    Channel<int> channel(1);
    std::optional<int> value;
    for (int i = 0; i < 100; ++i) {
      std::size_t index = co_await select(otherwise(), channel.on_receive(value));
      EXPECT_EQ(index, 0U);
      index = co_await select(otherwise(), channel.on_send(i));
      EXPECT_EQ(index, 1U);
      index = co_await select(channel.on_receive(value), otherwise());
      EXPECT_EQ(index, 0U);
      EXPECT_EQ(value, i);
    }
  });
  EXPECT_TRUE(result);
}

TEST(Select, receive_from_closed_channel_is_ready_with_nullopt) {
  Result<> result = run_on(1, []() -> Task<> {
    Channel<int> channel(1);
    Channel<int> silent(0);
    channel.close();
    std::optional<int> value = 9;
    std::optional<int> none;
    std::size_t index = co_await select(silent.on_receive(none), channel.on_receive(value));
    EXPECT_EQ(index, 1U);
    EXPECT_FALSE(value.has_value());
  });
  EXPECT_TRUE(result);
}

TEST(Select, close_completes_waiting_receive_with_nullopt) {
  Result<> result = run_on(1, []() -> Task<> {
    Channel<int> channel(0);
    Channel<int> silent(0);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        std::optional<int> value = 9;
        std::size_t index = co_await select(silent.on_send(1), channel.on_receive(value));
        EXPECT_EQ(index, 1U);
        EXPECT_FALSE(value.has_value());
      });
      co_await until_waiting("select", 1);
      channel.close();
    });
  });
  EXPECT_TRUE(result);
}

TEST(Select, a_send_on_a_closed_channel_panics_if_and_only_if_it_is_chosen) {
  int panics = 0;
  int received = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    Channel<int> closed(1);
    closed.close();
    Channel<int> full(1000);
    for (int i = 0; i < 1000; ++i) (void)full.try_send(i);
    for (int i = 0; i < 1000; ++i) {
      std::optional<int> value;
      try {
        co_await select(closed.on_send(1), full.on_receive(value));
        ++received;
      } catch (const Panic&) {
        ++panics;
      }
    }
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(panics + received, 1000);
  EXPECT_GT(panics, 300);
  EXPECT_GT(received, 300);
}

TEST(Select, a_waiting_send_case_panics_at_close) {
  EXPECT_THROW((void)run_on(1,
                            []() -> Task<> {
                              Channel<int> channel(0);
                              co_await with_scope([&](Scope& scope) -> Task<> {
                                scope.go([&]() -> Task<> { co_await select(channel.on_send(1), after(1h)); });
                                co_await until_waiting("select", 1);
                                channel.close();
                              });
                            }),
               Panic);
}

}  // namespace
}  // namespace skerry
