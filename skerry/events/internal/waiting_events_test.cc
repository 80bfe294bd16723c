// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/waiting_events.h"

#include <gtest/gtest.h>

#include "skerry/events/testing/bench.h"
#include "skerry/events/testing/outbox_bench.h"

namespace skerry::events::internal::waiting_events_test {

using namespace std::chrono_literals;
using skerry::testing::eventually;
using Texts = std::vector<std::string>;
using OutboxWaitingTest = testing::OutboxBench;
using SubscriberWaitingTest = testing::EventsTest;

template <class T>
Task<> expect_refusal(Code code, Task<T> task) {
  const Result<T> result = co_await std::move(task).result();
  EXPECT_EQ(result ? "success" : code_name(result.error().code()), code_name(code));
}

TEST_F(OutboxWaitingTest, discarding_and_sending_end_the_delay_of_a_relay_in_another_process) {
  run([this]() -> Task<> {
    const OutboxOptions patient{.source = "order", .sweep_interval = 10ms, .first_retry = 1h, .max_retry = 1h};
    testing::OutboxUser user = co_await join(patient);
    const testing::OutboxUser other = co_await join();
    const WaitingEvents waiting(*other.database, WaitingPlace::kOutbox);
    const EventMetrics metrics(telemetry::current().metrics());
    for (const char* text : {"1", "2"}) co_await user.publish(text, "a");
    testing::RecordingKafka kafka;
    kafka.refused_keys.insert("a");
    co_await relaying(user, kafka, [&]() -> Task<> {
      co_await eventually([&] { return metrics.outbox_failures.value() == 1; });
      const WaitingPage page = co_await waiting.list({});
      const WaitingEvent gone = co_await waiting.discard(page.events.at(0).id);
      EXPECT_EQ(testing::text_of(gone.record().value()), "1");
      co_await expect_refusal(Code::kNotFound, waiting.send(gone.id));
      co_await eventually([&] { return metrics.outbox_failures.value() == 2; });
      kafka.refused_keys.clear();
      (void)co_await waiting.send(page.events.at(1).id);
      co_await until_empty(user);
    });
    EXPECT_EQ(kafka.texts("a"), Texts{"2"});
  });
}

TEST_F(OutboxWaitingTest, a_scheduled_event_that_is_sent_early_gets_the_time_of_its_sending) {
  run([this]() -> Task<> {
    testing::OutboxUser user = co_await join();
    PublishOptions options{.delay = 10h};
    for (const char* name : {"kept", "discarded", "sent \xc3\xa9"}) {
      *options.delay -= 1h;
      options.schedule_name = name;
      co_await user.publish(name, "a", options);
    }
    const WaitingEvents waiting(*user.database, WaitingPlace::kScheduled);
    WaitingFilter filter{.topic = "orders", .limit = 1};
    const WaitingPage next = co_await waiting.list(filter);
    EXPECT_TRUE(next.more);
    EXPECT_EQ(next.events.at(0).name, options.schedule_name);
    filter.name = "discarded";
    const WaitingPage named = co_await waiting.list(filter);
    (void)co_await waiting.discard(named.events.at(0).id);
    (void)co_await waiting.send(next.events.at(0).id);
    testing::RecordingKafka kafka;
    co_await relaying(user, kafka, [&] { return eventually([&] { return !kafka.records.empty(); }); });
    EXPECT_EQ(kafka.texts("a"), Texts{options.schedule_name});
    EXPECT_LT(parse_time(*kafka.records.at(0).header("ce_time")).value(), system_now() + 1h);
    const std::int64_t left = co_await waiting.count();
    EXPECT_EQ(left, 1);
    filter.key = "a";
    co_await expect_refusal(Code::kInvalidArgument, waiting.list(filter));
    co_await expect_refusal(Code::kInvalidArgument, waiting.send_all({}));
    const WaitingEvents missing(*user.database, WaitingPlace::kRetries);
    co_await expect_refusal(Code::kNotFound, missing.list({}));
  });
}

TEST_F(SubscriberWaitingTest, a_key_in_the_retry_queue_goes_on_in_order_after_a_discard_or_a_send) {
  run([](testing::Bench& bench) -> Task<> {
    bench.options.retry_queue = true;
    bench.options.retry.first = bench.options.retry.max = 1h;
    bench.on<testing::StringValue>([](testing::StringValue text, EventContext context, sql::Transaction& tx) -> Task<> {
      if (text.value().ends_with('1') && context.attempt() == 1) co_await Error::unknown("not yet");
      co_await testing::see(text, context, tx);
    });
    for (const std::string text : {"a1", "a2", "a3", "b1", "b2", "c1", "d1"}) bench.publish(text, text.substr(0, 1));
    const WaitingEvents waiting(bench.database, WaitingPlace::kRetries);
    const auto of_key = [](const char* key) {
      return WaitingFilter{.topic = "orders", .group = "payment", .key = key};
    };
    co_await bench.with_member([&]() -> Task<> {
      co_await bench.until_all_committed();
      const WaitingPage a = co_await waiting.list(of_key("a"));
      EXPECT_EQ(a.events.at(0).attempts, 1);
      co_await expect_refusal(Code::kFailedPrecondition, waiting.send(a.events.at(1).id));
      (void)co_await waiting.discard(a.events.at(1).id);
      const WaitingEvent first = co_await waiting.show(a.events.at(0).id);
      EXPECT_EQ(first.time_ms, a.events.at(0).time_ms);
      (void)co_await waiting.send(first.id);
      co_await eventually([&] { return bench.count("handled") == 2; });

      const kafka::Record of_b{.topic = {}, .key = "b"};
      const sql::Blob corrupt{"\xff"};
      co_await bench.database.execute("update skerry_retries set record = ? where lane = ? and attempts = 1", corrupt,
                                      retry_lane(of_b));
      const WaitingPage b = co_await waiting.list(of_key("b"));
      co_await expect_refusal(Code::kFailedPrecondition, waiting.send(b.events.at(0).id));
      (void)co_await waiting.discard(b.events.at(0).id);
      co_await eventually([&] { return bench.count("handled") == 3; });

      const std::int64_t sent = co_await waiting.send_all(of_key("c"));
      EXPECT_EQ(sent, 1);
      co_await eventually([&] { return bench.count("handled") == 4; });
    });
    const Texts seen = co_await testing::all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"a1", "a3", "b2", "c1"}));
  });
}

TEST(WaitingId, is_a_number_or_ends_in_a_position) {
  EXPECT_TRUE(check_waiting_id(WaitingPlace::kRetries, "svc:order:shop.orders:0:42:-1"));
  for (const char* id : {"", "1x", "t:0:1:2", "g:t:0:x:2", "99999999999999999999"}) {
    for (const WaitingPlace place : kWaitingPlaces) EXPECT_FALSE(check_waiting_id(place, id)) << id;
  }
}

}  // namespace skerry::events::internal::waiting_events_test
