// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/single_flight.h"

#include <gtest/gtest.h>

#include <atomic>
#include <string>

#include "skerry/async/panic.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/testing/eventually.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::Counted;
using async_test::run_on;
using async_test::until_waiting;
using skerry::testing::eventually;

TEST(SingleFlight, concurrent_callers_share_one_call) {
  int calls = 0;
  Result<int> sum = run_on(1, [&]() -> Task<int> {
    SingleFlight<std::string, int> flights;
    Event answer;
    int total = 0;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 10; ++i) {
        scope.go([&]() -> Task<> {
          const int value = co_await flights.run("key", [&]() -> Task<int> {
            ++calls;
            co_await answer.wait();
            co_return 7;
          });
          total += value;
        });
      }
      // Ten waiters plus the call itself.
      co_await until_waiting("event", 11);
      answer.set();
    });
    co_return total;
  });
  EXPECT_EQ(*sum, 70);
  EXPECT_EQ(calls, 1);
}

TEST(SingleFlight, different_keys_and_later_calls_run_separately) {
  int calls = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    SingleFlight<int, int> flights;
    const auto call = [&](int key) {
      return flights.run(key, [&calls, key]() -> Task<int> {
        ++calls;
        co_await yield();
        co_return key;
      });
    };
    std::tuple<int, int> both = co_await all(call(1), call(2));
    EXPECT_EQ(both, std::tuple(1, 2));
    EXPECT_EQ(calls, 2);
    int again = co_await call(1);
    EXPECT_EQ(again, 1);
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(calls, 3);
}

TEST(SingleFlight, errors_and_panics_reach_all_callers) {
  int errors = 0;
  int panics = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    SingleFlight<int, void> flights;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 5; ++i) {
        scope.go([&]() -> Task<> {
          Result<> ended = co_await flights
                               .run(1,
                                    []() -> Task<> {
                                      co_await yield();
                                      co_await Error::not_found("one");
                                    })
                               .result();
          if (!ended && ended.error() == Error::not_found("one")) ++errors;
        });
        scope.go([&]() -> Task<> {
          try {
            co_await flights.run(2, []() -> Task<> {
              co_await yield();
              panic("two");
            });
          } catch (const Panic&) {
            ++panics;
          }
        });
      }
      co_return;
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(errors, 5);
  EXPECT_EQ(panics, 5);
}

TEST(SingleFlight, the_first_caller_may_be_cancelled_and_the_others_get_the_value) {
  int calls = 0;
  Result<int> got = run_on(1, [&]() -> Task<int> {
    SingleFlight<int, int> flights;
    Event answer;
    const auto ask = [&]() {
      return flights.run(1, [&]() -> Task<int> {
        ++calls;
        co_await answer.wait();
        co_return 5;
      });
    };
    int value = 0;
    co_await with_scope([&](Scope& scope) -> Task<> {
      (void)co_await with_scope([&](Scope& first) -> Task<> {
        first.go(ask);
        co_await until_waiting("event", 2);
        scope.go([&]() -> Task<> { value = co_await ask(); });
        co_await until_waiting("event", 3);
        first.cancel();
      }).result();
      answer.set();
    });
    co_return value;
  });
  EXPECT_EQ(*got, 5);
  EXPECT_EQ(calls, 1);
}

TEST(SingleFlight, cancels_call_when_all_callers_leave_then_starts_a_new_one) {
  std::atomic<int> live = 0;
  Result<int> got = run_on(1, [&]() -> Task<int> {
    SingleFlight<int, int> flights;
    const auto ask_in_vain = [&]() {
      return flights.run(1, [witness = Counted(live)]() -> Task<int> {
        co_await sleep(1h);
        co_return 0;
      });
    };
    (void)co_await all(with_timeout(1ms, ask_in_vain()), with_timeout(1ms, ask_in_vain())).result();
    co_await eventually([&] { return live == 0; }, {.poll_interval = 0ms});
    int value = co_await flights.run(1, []() -> Task<int> { co_return 6; });
    co_return value;
  });
  EXPECT_EQ(*got, 6);
}

TEST(SingleFlight, callers_on_two_workers_all_get_a_computed_value) {
  std::atomic<int> calls = 0;
  constexpr int kEach = 5000;
  Result<> result = run_on(2, [&]() -> Task<> {
    SingleFlight<int, int> flights;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 8; ++i) {
        scope.go_on(Runtime::current().worker(i % 2), [&]() -> Task<> {
          int last = 0;
          for (int n = 0; n < kEach; ++n) {
            const int value = co_await flights.run(n % 3, [&]() -> Task<int> { co_return ++calls; });
            EXPECT_GT(value, 0);
            EXPECT_LE(value, calls);
            last = value;
          }
          EXPECT_GT(last, 0);
        });
      }
      co_return;
    });
  });
  EXPECT_TRUE(result);
  EXPECT_LE(calls, 8 * kEach);
}

}  // namespace
}  // namespace skerry
