// SPDX-License-Identifier: Apache-2.0
//
// Tests for handlers that a crash or a rebalance interrupts.
#include <gtest/gtest.h>

#include <algorithm>

#include "skerry/base/defer.h"
#include "skerry/events/testing/bench.h"

namespace skerry::events::interruption_test {

using namespace std::chrono_literals;
using testing::Bench;
using testing::eventually;
using testing::StringValue;

class SubscriberInterruptionTest : public testing::EventsTest {
 protected:
  /// The event "poison" ends the process. The others take longer than that, unless they run alone.
  void subscribe(Bench& bench, std::size_t crowd) {
    bench.on<StringValue>([this, crowd](StringValue message, EventContext context) -> Task<> {
      ++running_;
      const Defer end([this] { --running_; });
      if (context.attempt() == 1) co_await eventually([this, crowd] { return crashing_ || running_ == crowd; });
      if (message.value() == "poison") crashing_ = true;
      Event never;
      if (message.value() == "poison" || context.attempt() == 1 || running_ > 1) co_await never.wait();
    });
  }
  /// Restarts the member until all is committed and `handled` events are done, and returns the number of crashes.
  Task<int> survive(Bench& bench, int handled) {
    for (int crashes = 0;; ++crashes) {
      crashing_ = false;
      co_await bench.with_dying_member([&] {
        return eventually([&] {
          return crashing_ || (bench.kafka.all_committed() && bench.count("dead") + bench.count("handled") >= handled);
        });
      });
      if (!crashing_) co_return crashes;
    }
  }

  std::size_t running_ = 0;
  bool crashing_ = false;
};

TEST_F(SubscriberInterruptionTest, an_event_that_ends_the_process_costs_only_itself) {
  for (const std::uint32_t attempts : {1U, 3U}) {
    const auto body = [this, attempts](Bench& bench) -> Task<> {  // tidy: allow(capture) outlives run()
      bench.options.retry.max_attempts = attempts;
      subscribe(bench, 6);
      for (const char* text : {"a", "b", "poison", "c", "d", "e"}) bench.publish(text, text);
      const int crashes = co_await survive(bench, 6);
      EXPECT_EQ(crashes, std::max(static_cast<int>(attempts), 2));
      EXPECT_EQ(bench.count("handled"), 5);
      EXPECT_EQ(bench.buried.size(), 1U);
      EXPECT_EQ(bench.buried.at(0).key, "poison");
    };
    run(body, fmt::format("attempts{}.db", attempts));
  }
}

TEST_F(SubscriberInterruptionTest, a_crash_that_it_did_not_cause_costs_an_event_no_attempt) {
  run([](Bench& bench) -> Task<> {
    int calls = 0;
    bench.on<StringValue>([&calls](StringValue, EventContext) -> Task<> {
      Event never;
      if (++calls == 1) co_await never.wait();
      co_await Error::internal("no luck");
    });
    bench.publish("x", "a");
    co_await bench.with_dying_member([&] { return eventually([&] { return calls == 1; }); });
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(calls, 4);
  });
}

TEST_F(SubscriberInterruptionTest, a_parked_event_that_ends_the_process_becomes_a_dead_letter) {
  run([this](Bench& bench) -> Task<> {
    bench.options.ordering = Ordering::kBySequence;
    bench.options.park_limit = 0ms;
    subscribe(bench, 1);
    bench.publish("poison", "a", {.sequence = 2});
    for (int crash = 0; crash < 4; ++crash) {
      crashing_ = false;
      co_await bench.with_dying_member([&] { return eventually([&] { return crashing_ || !bench.buried.empty(); }); });
    }
    EXPECT_EQ(bench.buried.size(), 1U);
  });
}

TEST_F(SubscriberInterruptionTest, a_handler_that_outlasts_a_revocation_ends_before_the_next_owner_starts) {
  run([this](Bench& bench) -> Task<> {
    bench.with_database = false;
    bench.options.handler_limit = 1h;
    bench.subscriber_options.revoke_limit = 1ms;
    std::vector<std::string> calls;
    bench.on<StringValue>([&](StringValue message, EventContext) -> Task<> {
      EXPECT_EQ(++running_, 1U);
      const Defer end([this] { --running_; });
      calls.push_back(message.value());
      Event never;
      if (calls.size() == 1) co_await never.wait();
    });
    for (const char* text : {"1", "2"}) {
      StringValue message;
      message.set_value(text);
      kafka::Record record = bench.record(message, "k");
      record.partition = 1;
      bench.kafka.append(std::move(record));
    }
    co_await bench.with_member([&]() -> Task<> {
      co_await eventually([this] { return running_ == 1; });
      co_await bench.with_member([&] { return bench.until_all_committed(); });
    });
    EXPECT_EQ(calls, (std::vector<std::string>{"1", "1", "2"}));
  });
}

}  // namespace skerry::events::interruption_test
