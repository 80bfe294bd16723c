// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/ticker.h"

#include <gtest/gtest.h>

#include "skerry/async/panic.h"
#include "skerry/async/sleep.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/base/clock.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::run_on;
using internal::TickTimes;

constexpr TickTimes::TimePoint kStart{1000s};

TEST(TickTimes, do_not_drift_when_consumed_late_within_the_period) {
  TickTimes times(kStart, 10ms, 1);
  times.take(kStart);
  EXPECT_EQ(times.next(), kStart + 10ms);
  times.take(kStart + 19ms);
  EXPECT_EQ(times.next(), kStart + 20ms);
}

TEST(TickTimes, late_consumer_gets_one_tick_and_is_back_on_schedule) {
  TickTimes times(kStart, 10ms, 1);
  times.take(kStart + 55ms);
  EXPECT_EQ(times.next(), kStart + 60ms);
}

TEST(TickTimes, keep_a_burst_and_drop_the_oldest) {
  TickTimes times(kStart, 10ms, 3);
  const auto late = kStart + 95ms;
  for (int i = 0; i < 3; ++i) {
    EXPECT_LE(times.next(), late) << "tick " << i;
    times.take(late);
  }
  EXPECT_EQ(times.next(), kStart + 100ms);
}

TEST(TickTimes, never_exceed_rate_and_burst) {
  TickTimes times(kStart, 10ms, 5);
  int taken = 0;
  // Poll every 7 ms, with one long pause.
  for (auto now = kStart; now < kStart + 2s; now += now == kStart + 700ms ? 300ms : 7ms) {
    for (; times.next() <= now; ++taken) times.take(now);
  }
  EXPECT_EQ(taken, 200 - 30 + 5);
}

TEST(Ticker, ticks_never_come_early) {
  Result<> result = run_on(1, []() -> Task<> {
    const auto start = steady_now();
    Ticker ticker(2ms);
    for (int i = 1; i <= 5; ++i) {
      co_await ticker.tick();
      EXPECT_GE(steady_now() - start, i * 2ms);
    }
  });
  EXPECT_TRUE(result);
}

TEST(Ticker, works_in_select_without_losing_ticks) {
  Result<> result = run_on(1, []() -> Task<> {
    Channel<int> ready(1);
    Ticker ticker(1ms, 1000);
    co_await ticker.tick();
    co_await sleep(3ms);
    int ticks = 0;
    for (int i = 0; i < 100 && ticks < 3; ++i) {
      (void)ready.try_send(i);
      std::optional<int> value;
      std::size_t index = co_await select(ready.on_receive(value), ticker.on_tick());
      if (index == 1) ++ticks;
    }
    EXPECT_EQ(ticks, 3) << "those kept are there at once";
  });
  EXPECT_TRUE(result);
}

TEST(Ticker, reset_restarts_the_period) {
  Result<> result = run_on(1, []() -> Task<> {
    Ticker ticker(1ms, 10);
    co_await sleep(5ms);
    ticker.reset(1h);
    std::size_t index = co_await select(ticker.on_tick(), otherwise());
    EXPECT_EQ(index, 1U);
  });
  EXPECT_TRUE(result);
}

TEST(Ticker, without_a_period_panics) {
  EXPECT_THROW(Ticker(0ms), Panic);
  EXPECT_THROW(Ticker(-1ms), Panic);
  EXPECT_THROW(Ticker(1ms, 0), Panic);
  EXPECT_NO_THROW(Ticker{std::chrono::nanoseconds::max()});
}

}  // namespace
}  // namespace skerry
