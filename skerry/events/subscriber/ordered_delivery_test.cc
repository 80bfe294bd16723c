// SPDX-License-Identifier: Apache-2.0
//
// Tests subscriptions that deliver each aggregate's events in order.
#include <gtest/gtest.h>

#include "skerry/events/testing/bench.h"
#include "skerry/testing/eventually.h"

namespace skerry::events {
namespace {

using skerry::testing::eventually;
using namespace std::chrono_literals;
using testing::all_seen;
using testing::Bench;
using testing::see;
using testing::StringValue;
using Texts = std::vector<std::string>;

class SubscriberOrderingTest : public testing::EventsTest {
 protected:
  static void by_sequence(Bench& bench) {
    bench.options.ordering = Ordering::kBySequence;
    bench.on<StringValue>(see);
  }
  static void publish_versions(Bench& bench, std::initializer_list<int> versions) {
    for (const int version : versions) {
      bench.publish(std::to_string(version), "o-1", {.id = "v" + std::to_string(version), .sequence = version});
    }
  }
  static Task<std::int64_t> parked(Bench& bench) {
    const auto count = co_await bench.database.one<std::int64_t>("select count(*) from skerry_parked");
    co_return *count;
  }
};

TEST_F(SubscriberOrderingTest, parks_early_events_until_the_gap_is_filled) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    publish_versions(bench, {3, 4, 2});
    co_await bench.with_member([&]() -> Task<> {
      co_await bench.until_all_committed();
      const Texts nothing = co_await all_seen(bench.database);
      EXPECT_EQ(nothing, Texts());
      EXPECT_EQ(bench.count("parked"), 3);
      publish_versions(bench, {1});
      co_await eventually([&] { return bench.count("handled") == 4; });
    });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "2", "3", "4"}));
    const auto left = co_await parked(bench);
    EXPECT_EQ(left, 0);
  });
}

TEST_F(SubscriberOrderingTest, parked_events_survive_crash_and_another_member_releases_them) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    publish_versions(bench, {2, 3});
    co_await bench.with_dying_member(
        [&] { return eventually([&] { return bench.count("parked") == 2; }, {.poll_interval = 0ms}); });
    publish_versions(bench, {1});
    co_await bench.with_member([&] { return eventually([&] { return bench.count("handled") == 3; }); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "2", "3"}));
  });
}

TEST_F(SubscriberOrderingTest, releases_events_that_became_due_while_no_member_ran) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    publish_versions(bench, {2});
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    // As if the process had died between the commit of version 1 and the release of version 2.
    co_await bench.database.execute(
        sql::upsert(bench.database,
                    "insert into skerry_ordering values ('payment', 'orders', 'order', 'o-1', 1, 0, 0) "
                    "on conflict (consumer, topic, source, subject) do update set sequence = 1"));
    co_await bench.with_member([&] { return eventually([&] { return bench.count("handled") == 1; }); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"2"}));
  });
}

TEST_F(SubscriberOrderingTest, drops_stale_events_and_distinguishes_them_from_duplicates) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    publish_versions(bench, {1, 2, 1});
    bench.publish("other", "o-1", {.id = "another-event", .sequence = 2});
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "2"}));
    EXPECT_EQ(bench.count("duplicate"), 1);
    EXPECT_EQ(bench.count("stale"), 1);
  });
}

TEST_F(SubscriberOrderingTest, event_with_hour_old_timestamp_changes_nothing) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    const Time now = std::chrono::floor<std::chrono::microseconds>(std::chrono::system_clock::now());
    bench.publish("1", "o-1", {.sequence = 1, .time = now});
    bench.publish("2", "o-1", {.sequence = 2, .time = now - std::chrono::hours(1)});
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "2"}));
  });
}

TEST_F(SubscriberOrderingTest, by_time_drops_events_older_than_last_handled) {
  run([](Bench& bench) -> Task<> {
    bench.options.ordering = Ordering::kByTime;
    bench.on<StringValue>(see);
    const Time now = std::chrono::floor<std::chrono::microseconds>(std::chrono::system_clock::now());
    bench.publish("new", "o-1", {.time = now});
    bench.publish("old", "o-1", {.time = now - std::chrono::hours(1)});
    bench.publish("newer", "o-1", {.time = now + std::chrono::seconds(1)});
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"new", "newer"}));
    EXPECT_EQ(bench.count("stale"), 1);
  });
}

TEST_F(SubscriberOrderingTest, keeps_the_aggregates_of_different_sources_apart) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    publish_versions(bench, {1, 2});
    auto other = make_event(StringValue(), "inventory", "o-1", {.topic = "orders", .sequence = 1});
    bench.kafka.append(internal::to_record(*other));
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(bench.count("handled"), 3);
  });
}

TEST_F(SubscriberOrderingTest, an_event_of_a_skipped_gap_becomes_a_dead_letter) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    bench.options.park_limit = 0ms;
    bench.options.after_dead_letter = AfterDeadLetter::kHoldKey;
    bench.failing_burials = 1;
    publish_versions(bench, {1, 3});
    co_await bench.with_member([&]() -> Task<> {
      co_await eventually([&] { return bench.count("handled") == 2; });
      publish_versions(bench, {2, 1});
      bench.publish("other", "o-1", {.id = "another-event", .sequence = 3});
      publish_versions(bench, {4});
      co_await bench.until_all_committed();
      const DeadLetter letter = co_await exhume(bench.buried.at(0));
      bench.instruct(redriven(letter));
      co_await eventually([&] { return bench.count("handled") == 4; });
    });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "3", "4", "2"}));
    for (const char* fate : {"parked", "dead", "duplicate", "stale"}) EXPECT_EQ(bench.count(fate), 1) << fate;
  });
}

TEST_F(SubscriberOrderingTest, skips_and_reports_gap_after_timeout) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    publish_versions(bench, {1, 4, 3});
    co_await bench.with_member([&] { return eventually([&] { return bench.count("parked") == 2; }); });
    bench.options.park_limit = std::chrono::milliseconds(0);
    co_await bench.with_member([&]() -> Task<> {
      co_await eventually([&] { return bench.count("handled") == 3; });
      publish_versions(bench, {2, 5});
      co_await eventually([&] { return bench.count("handled") == 4; });
    });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "3", "4", "5"}));
    EXPECT_EQ(bench.count("dead"), 1);
    EXPECT_EQ(bench.metrics.gaps.with({"orders", "payment"}).value(), 1);
  });
}

TEST_F(SubscriberOrderingTest, skips_gap_when_too_many_events_are_parked) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    bench.options.max_parked = 3;
    publish_versions(bench, {2, 3, 4, 5});
    co_await bench.with_member([&] { return eventually([&] { return bench.count("handled") == 4; }); });
    EXPECT_EQ(bench.metrics.gaps.with({"orders", "payment"}).value(), 1);
  });
}

TEST_F(SubscriberOrderingTest, advances_past_ignored_and_dead_lettered_events) {
  run([](Bench& bench) -> Task<> {
    bench.options.ordering = Ordering::kBySequence;
    bench.options.unknown_type = UnknownType::kIgnore;
    bench.on<StringValue>([](StringValue message, EventContext context, sql::Transaction& tx) -> Task<> {
      if (message.value() == "3") co_await Error::invalid_argument("unhandleable");
      co_await see(message, context, tx);
    });
    publish_versions(bench, {4, 3});
    testing::Int64Value number;
    bench.kafka.append(bench.record(number, "o-1", {.sequence = 2}));
    publish_versions(bench, {1});
    co_await bench.with_member([&]() -> Task<> {
      co_await eventually([&] { return bench.count("handled") == 3 && bench.count("dead") == 1; });
    });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "4"}));
    EXPECT_EQ(bench.buried.size(), 1u);
  });
}

TEST_F(SubscriberOrderingTest, early_event_does_not_reach_non_transactional_handler) {
  run([](Bench& bench) -> Task<> {
    bench.options.ordering = Ordering::kBySequence;
    Texts called;
    bench.on<StringValue>([&](StringValue message, EventContext) -> Task<> {
      called.push_back(message.value());
      co_return;
    });
    publish_versions(bench, {2, 1, 1});
    co_await bench.with_member(
        [&] { return eventually([&] { return called.size() == 2 && bench.kafka.all_committed(); }); });
    EXPECT_EQ(called, (Texts{"1", "2"}));
  });
}

kafka::Record without_subject(Bench& bench, const std::string& text, std::string key, std::int64_t sequence) {
  StringValue message;
  message.set_value(text);
  kafka::Record record = bench.record(message, "k", {.sequence = sequence});
  std::erase_if(record.headers, [](const kafka::Header& header) { return header.name == "ce_subject"; });
  record.key = std::move(key);
  record.partition = 0;
  return record;
}

TEST_F(SubscriberOrderingTest, the_key_names_the_aggregate_of_an_event_without_a_subject) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    for (const std::string& key : Texts{"a", "b", "\xff\1", "\xff\2", std::string(5'000, 'c')}) {
      for (const int version : {1, 2, 1}) bench.kafka.append(without_subject(bench, "x", key, version));
    }
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(bench.count("handled"), 10);
    EXPECT_EQ(bench.count("stale"), 5);
  });
}

TEST_F(SubscriberOrderingTest, releases_events_that_were_parked_under_the_empty_subject) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    bench.options.park_limit = 1ms;
    co_await bench.database.transaction([&](sql::Transaction& tx) -> Task<> {
      const internal::AggregateKey shared{.topic = "orders", .source = "order", .subject = ""};
      co_await bench.store.ordering.set_position(tx, shared, {.sequence = 2});
      for (const int version : {3, 5}) {
        kafka::Record record = without_subject(bench, std::to_string(version), "a", version);
        record.offset = version;
        co_await bench.store.ordering.park(tx, shared, version, std::move(record));
      }
    });
    co_await bench.with_member(
        [&] { return eventually([&]() -> Task<bool> { co_return co_await parked(bench) == 0; }); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"3", "5"}));
  });
}

TEST_F(SubscriberOrderingTest, skips_a_gap_after_the_clock_has_gone_back) {
  run([](Bench& bench) -> Task<> {
    by_sequence(bench);
    publish_versions(bench, {2});
    co_await bench.with_member([&] { return eventually([&] { return bench.count("parked") == 1; }); });
    co_await bench.database.execute("update skerry_parked set parked_at = parked_at + 7200000");
    co_await bench.with_member([&] { return eventually([&] { return bench.count("handled") == 1; }); });
  });
}

}  // namespace
}  // namespace skerry::events
