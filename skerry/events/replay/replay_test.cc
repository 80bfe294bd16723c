// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/events/outbox.h"
#include "skerry/events/replay/publishing_guard.h"
#include "skerry/events/testing/bench.h"

namespace skerry::events {
namespace {

using namespace std::chrono_literals;
using skerry::testing::eventually;
using testing::all_seen;
using testing::Bench;
using testing::StringValue;
using Texts = std::vector<std::string>;

class SubscriberReplayTest : public testing::EventsTest {
 protected:
  /// The handler notes the text, with "again " in a replay, and publishes an event.
  static void subscribe(Bench& bench, Outbox& outbox) {
    bench.on<StringValue>([&outbox](StringValue message, EventContext context, sql::Transaction& tx) -> Task<> {
      if (context.is_replay()) message.set_value("again " + message.value());
      co_await testing::see(message, context, tx);
      co_await outbox.publish(tx, message, "k");
    });
  }
  static Task<> catch_up(Bench& bench) {
    return bench.with_member([&bench] { return bench.until_all_committed(); });
  }
  static Task<> expect(Bench& bench, Outbox& outbox, Texts texts, std::int64_t published) {
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, texts);
    const OutboxBacklog backlog = co_await outbox.backlog();
    EXPECT_EQ(backlog.events, published);
  }
};

TEST_F(SubscriberReplayTest, by_default_handles_only_what_the_inbox_has_lost) {
  run([](Bench& bench) -> Task<> {
    const auto outbox = co_await Outbox::create(bench.database, {.source = "payment"});
    subscribe(bench, *outbox);
    for (const char* text : {"1", "2"}) bench.publish(text, "a", {.id = text});
    // The inbox cannot tell whether this one was handled.
    kafka::Record old = bench.record(StringValue(), "a", {.id = "old"});
    old.timestamp -= 24h * 15;
    bench.kafka.append(old);
    bench.kafka.append({.topic = "orders", .key = "a", .value = "not an event"});
    co_await catch_up(bench);
    co_await bench.database.execute("delete from skerry_inbox where id <> '1'");
    bench.replay("0a");
    co_await catch_up(bench);
    co_await expect(bench, *outbox, {"1", "2", "", "2"}, 4);
    EXPECT_EQ(bench.buried.size(), 1u);
  });
}

TEST_F(SubscriberReplayTest, a_willing_handler_sees_each_event_again_once_before_new_ones_and_publishes_nothing) {
  run([](Bench& bench) -> Task<> {
    const auto outbox = co_await Outbox::create(bench.database, {.source = "payment"});
    bench.options.on_replay = OnReplay::kHandleAgain;
    bench.options.ordering = Ordering::kBySequence;
    subscribe(bench, *outbox);
    for (const int version : {1, 2, 3, 2}) {
      bench.publish(std::to_string(version), "a", {.id = std::to_string(version), .sequence = version});
    }
    co_await bench.with_member([&]() -> Task<> {
      co_await bench.until_all_committed();
      bench.replay("0a", 1);
      co_await eventually([&] { return bench.count("replayed") > 0; }, {.poll_interval = 0ms});
      bench.publish("4", "a", {.sequence = 4});
      co_await bench.until_all_committed();
    });
    co_await expect(bench, *outbox, {"1", "2", "3", "again 2", "again 3", "4"}, 4);
    bench.options.on_replay = OnReplay::kHandleAndPublishAgain;
    bench.replay("0b", 4);
    co_await catch_up(bench);
    co_await expect(bench, *outbox, {"1", "2", "3", "again 2", "again 3", "4", "again 4"}, 5);
  });
}

TEST_F(SubscriberReplayTest, without_a_database_it_survives_a_crash_and_can_be_cancelled) {
  run([](Bench& bench) -> Task<> {
    bench.with_database = false;
    bench.options.on_replay = OnReplay::kHandleAgain;
    Texts calls;
    bench.on<StringValue>([&](StringValue message, EventContext context) -> Task<> {
      if (context.is_replay() && message.value() == "2") co_await Error::unavailable("stuck");
      calls.push_back((context.is_replay() ? "again " : "") + message.value());
    });
    for (const char* text : {"1", "2", "3"}) bench.publish(text, "a");
    const kafka::TopicPartition partition{"orders", bench.kafka.log({"orders", 0}).empty() ? 1 : 0};
    co_await catch_up(bench);
    bench.replay("0a");
    co_await bench.with_dying_member([&] { return eventually([&] { return bench.kafka.committed(partition) == 1; }); });
    bench.publish("4", "a");
    bench.replay("0a", 0, true);
    co_await catch_up(bench);
    EXPECT_EQ(calls, (Texts{"1", "2", "3", "again 1", "4"}));
    EXPECT_EQ(internal::state_in(bench.kafka.metadata(partition)).value().cancelled_at, 1);
  });
}

TEST_F(SubscriberReplayTest, repeats_an_event_whose_copy_is_still_in_the_retry_queue) {
  run([](Bench& bench) -> Task<> {
    const auto outbox = co_await Outbox::create(bench.database, {.source = "payment"});
    bench.options.on_replay = OnReplay::kHandleAgain;
    bench.options.retry_queue = true;
    subscribe(bench, *outbox);
    bench.publish("1", "a");
    co_await catch_up(bench);
    // As after a crash between the handler's commit and the removal from the queue.
    const std::int32_t partition = bench.kafka.log({"orders", 0}).empty() ? 1 : 0;
    internal::Delivery left{.record = bench.kafka.log({"orders", partition}).front()};
    co_await bench.store.retries.postpone(left, 1h);
    bench.replay("0a");
    co_await catch_up(bench);
    co_await bench.database.execute("update skerry_retries set due_at = 0");
    co_await bench.with_member([&] { return eventually([&] { return bench.count("replayed") == 1; }); });
    co_await expect(bench, *outbox, {"1", "again 1"}, 1);
  });
}

TEST_F(SubscriberReplayTest, neither_a_header_nor_baggage_can_fake_a_replay) {
  run([](Bench& bench) -> Task<> {
    const auto outbox = co_await Outbox::create(bench.database, {.source = "payment"});
    subscribe(bench, *outbox);
    kafka::Record record = bench.record(StringValue(), "a");
    internal::set_mark(record, internal::ReplayMark{"0a", internal::ReplayMark::Past::kHandled});
    bench.kafka.append(record);
    telemetry::Baggage expired;
    {
      const internal::PublishingGuard guard;
      expired = telemetry::current_baggage();
    }
    const telemetry::BaggageGuard baggage(expired);
    co_await catch_up(bench);
    co_await expect(bench, *outbox, {""}, 1);
  });
}

}  // namespace
}  // namespace skerry::events
