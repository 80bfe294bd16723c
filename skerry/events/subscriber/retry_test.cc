// SPDX-License-Identifier: Apache-2.0
//
// Tests of the retry queue and of the retry topic.
#include <gtest/gtest.h>

#include "skerry/events/storage/record_storage.h"
#include "skerry/events/testing/bench.h"

namespace skerry::events {
namespace {

using namespace std::chrono_literals;
using skerry::testing::eventually;
using testing::all_seen;
using testing::Bench;
using testing::StringValue;
using Texts = std::vector<std::string>;

class SubscriberRetryTest : public testing::EventsTest {
 protected:
  /// The event "bad" fails with this code until `healed_` is set.
  void subscribe(Bench& bench, Code code) {
    bench.on<StringValue>([this, code](StringValue message, EventContext context, sql::Transaction& tx) -> Task<> {
      if (message.value() == "bad" && !healed_) co_await Error::make(code, "not yet");
      co_await testing::see(message, context, tx);
    });
  }
  static void use_queue(Bench& bench) {
    bench.options.retry_queue = true;
    bench.subscriber_options.max_in_place_delay = 0ms;
  }
  static Task<> until_queued(Bench& bench, int count) {
    co_await eventually([&bench, count]() -> Task<bool> {
      const auto queued = co_await bench.database.one<int>("select count(*) from skerry_retries");
      co_return queued == count&& bench.kafka.all_committed();
    });
  }
  /// An event of the key "a".
  static kafka::Record event_at(Bench& bench, const std::string& text, std::int32_t partition, std::int64_t ms) {
    StringValue message;
    message.set_value(text);
    kafka::Record record = bench.record(message, "a");
    record.partition = partition;
    record.timestamp = kafka::Timestamp(std::chrono::milliseconds(ms));
    return record;
  }
  /// The redrive of the first event of partition 0, for this partition of the retry topic.
  static kafka::Record redrive_via(Bench& bench, std::int32_t partition) {
    DeadLetter letter;
    letter.record = event_at(bench, "redriven", 0, 1'000);
    letter.death = {.position = {"orders", 0, 0}, .timestamp = letter.record.timestamp, .group = "payment"};
    kafka::Record record = redriven(letter);
    record.partition = partition;
    return record;
  }
  /// Stands in for a forwarder that leaves every redrive where it is.
  static Task<bool> count_turn(int* turns) {
    ++*turns;
    co_return false;
  }
  /// Stores an event as an earlier log of the topic left it.
  static Task<> leave_queued(Bench& bench, kafka::Record record, std::int64_t offset) {
    record.offset = offset;
    internal::Delivery delivery{.record = std::move(record)};
    const bool joined = co_await bench.store.retries.join(delivery);
    if (!joined) co_await bench.store.retries.postpone(delivery, 0ms);
  }
  Task<> expect_once_healed(Bench& bench, int queued, Texts expected) {
    co_await bench.with_member([&]() -> Task<> {
      co_await eventually([&bench] { return bench.kafka.all_committed(); });
      const auto count = co_await bench.database.one<int>("select count(*) from skerry_retries");
      EXPECT_EQ(count, queued);
      healed_ = true;
      co_await until_queued(bench, 0);
    });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, expected);
  }

  bool healed_ = false;
};

TEST_F(SubscriberRetryTest, a_failing_key_leaves_its_partition_and_keeps_its_order_across_a_crash) {
  run([this](Bench& bench) -> Task<> {
    use_queue(bench);
    bench.subscriber_options.limits.max_queued = 4;
    subscribe(bench, Code::kUnavailable);
    Texts expected{"other", "bad"};
    for (int i = 0; i < 20; ++i) expected.push_back(std::to_string(i));
    for (std::size_t i = 1; i <= expected.size(); ++i) {
      StringValue message;
      message.set_value(expected[i % expected.size()]);
      kafka::Record record = bench.record(message, i == expected.size() ? "b" : "a");
      record.partition = 0;
      bench.kafka.append(std::move(record));
    }
    co_await bench.with_dying_member([&] { return until_queued(bench, 21); });
    Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"other"}));
    healed_ = true;
    co_await bench.with_member([&] { return until_queued(bench, 0); });
    seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, expected);
    EXPECT_TRUE(bench.buried.empty());
  });
}

TEST_F(SubscriberRetryTest, a_member_without_the_option_takes_over_the_queue_with_the_partition) {
  run([this](Bench& bench) -> Task<> {
    use_queue(bench);
    subscribe(bench, Code::kUnavailable);
    bench.publish("bad", "a");
    co_await bench.with_member([&] { return until_queued(bench, 1); });
    bench.options.retry_queue = false;
    bench.publish("later", "a");
    co_await expect_once_healed(bench, 2, {"bad", "later"});
  });
}

TEST_F(SubscriberRetryTest, a_queued_event_uses_up_its_attempts_and_lets_its_key_go_on) {
  run([this](Bench& bench) -> Task<> {
    use_queue(bench);
    subscribe(bench, Code::kInternal);
    bench.publish("bad", "a");
    bench.publish("good", "a");
    co_await bench.with_member([&] { return until_queued(bench, 0); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"good"}));
    EXPECT_EQ(bench.buried.size(), 1u);
    EXPECT_EQ(exhume(bench.buried.at(0))->death.attempts, 3u);
  });
}

TEST_F(SubscriberRetryTest, a_queued_key_keeps_its_order_when_it_moves_to_a_partition_of_another_member) {
  run([this](Bench& bench) -> Task<> {
    use_queue(bench);
    subscribe(bench, Code::kUnavailable);
    bench.kafka.append(event_at(bench, "bad", 0, 1));
    co_await bench.with_member([&]() -> Task<> {
      co_await until_queued(bench, 1);
      bench.kafka.append(event_at(bench, "3", 1, 3));
      bench.kafka.append(event_at(bench, "4", 1, 4));
      co_await eventually([&bench] { return bench.kafka.all_committed(); });
      bench.kafka.append(event_at(bench, "read late", 0, 2));
      co_await expect_once_healed(bench, 4, {"bad", "read late", "3", "4"});
    });
  });
}

TEST_F(SubscriberRetryTest, the_events_of_a_recreated_topic_follow_the_queued_ones) {
  run([this](Bench& bench) -> Task<> {
    use_queue(bench);
    subscribe(bench, Code::kUnavailable);
    co_await leave_queued(bench, event_at(bench, "bad", 0, 1), 1);
    co_await leave_queued(bench, event_at(bench, "old", 0, 2), 2);
    for (const int number : {10, 11, 12}) bench.kafka.append(event_at(bench, std::to_string(number), 0, number));
    co_await expect_once_healed(bench, 5, {"bad", "old", "10", "11", "12"});
  });
}

TEST_F(SubscriberRetryTest, the_queued_events_of_a_partition_that_is_gone_move_to_another) {
  run([this](Bench& bench) -> Task<> {
    use_queue(bench);
    subscribe(bench, Code::kUnavailable);
    co_await leave_queued(bench, event_at(bench, "bad", 5, 1), 8);
    bench.kafka.append(event_at(bench, "new", 0, 2));
    const auto last = co_await bench.store.retries.last_partition("orders");
    EXPECT_EQ(last, 5);
    co_await bench.store.retries.fold_partitions("orders", 2);
    co_await expect_once_healed(bench, 2, {"bad", "new"});
  });
}

TEST_F(SubscriberRetryTest, a_queue_without_eras_is_migrated_and_can_still_be_written_without_them) {
  run([this](Bench& current) -> Task<> {
    const auto database = co_await databases_.open("first-format.db");
    co_await database->fill_once("skerry_retries_1", [](sql::Transaction& tx) {
      return sql::internal::portable_script(
          tx,
          "create table skerry_retries (consumer {short_key} not null, topic {short_key} not null, "
          "\"partition\" {int64} not null, lane {int64} not null, record_offset {int64} not null, "
          "record_time {int64} not null, due_at {int64}, attempts {int64} not null default 0, "
          "waits {int64} not null default 0, unavailable_since {int64}, gap_given_up {int64} not null, "
          "record {blob} not null, primary key (consumer, topic, \"partition\", lane, record_offset, "
          "record_time)) {strict};"
          "create table seen (n {serial}, value text) {strict}");
    });
    Bench bench(*database, current.telemetry);
    const auto insert = [&bench](const std::string& text, std::int64_t offset, std::optional<int> due_at) {
      constexpr std::int64_t kLaneOfA = 578214506447352363;
      kafka::Record record = event_at(bench, text, 0, offset);
      record.offset = offset;
      return bench.database.execute(
          "insert into skerry_retries (consumer, topic, \"partition\", lane, record_offset, record_time, due_at, "
          "gap_given_up, record) values ('payment', 'orders', 0, ?, ?, ?, ?, 0, ?)",
          kLaneOfA, offset, offset, due_at, sql::Blob{internal::store_record(record)});
    };
    co_await insert("bad", 1, 0);
    co_await bench.store.create_tables();
    co_await insert("2", 2, std::nullopt);
    use_queue(bench);
    subscribe(bench, Code::kUnavailable);
    bench.kafka.append(event_at(bench, "3", 1, 3));
    co_await expect_once_healed(bench, 3, {"bad", "2", "3"});
  });
}

TEST_F(SubscriberRetryTest, a_full_queue_pauses_its_partition) {
  run([this](Bench& bench) -> Task<> {
    use_queue(bench);
    bench.options.max_queued_retries = 2;
    subscribe(bench, Code::kUnavailable);
    bench.publish("bad", "a");
    bench.publish("next", "a");
    co_await bench.with_member([&]() -> Task<> {
      co_await eventually([&] { return bench.kafka.paused().size() == 1; });
      healed_ = true;
      co_await eventually([&] { return bench.kafka.paused().empty(); });
    });
  });
}

TEST_F(SubscriberRetryTest, no_gap_is_skipped_while_the_missing_event_is_queued) {
  run([this](Bench& bench) -> Task<> {
    use_queue(bench);
    bench.options.ordering = Ordering::kBySequence;
    bench.options.park_limit = 1h;
    subscribe(bench, Code::kUnavailable);
    bench.publish("2", "a", {.sequence = 2});
    bench.publish("bad", "a", {.sequence = 1});
    co_await bench.with_member([&] { return until_queued(bench, 1); });
    bench.options.park_limit = 0ms;
    co_await bench.with_member([&]() -> Task<> {
      const auto retries = bench.metrics.retries.with({"orders", "payment"});
      const double before = retries.value();
      co_await eventually([&] { return retries.value() >= before + 3; });
      healed_ = true;
      co_await eventually([&] { return bench.count("handled") == 2; });
    });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"bad", "2"}));
  });
}

TEST_F(SubscriberRetryTest, the_retry_topic_redrives_discards_and_releases_held_keys) {
  run([this](Bench& bench) -> Task<> {
    bench.options.after_dead_letter = AfterDeadLetter::kHoldKey;
    subscribe(bench, Code::kInvalidArgument);
    for (const char* text : {"bad", "discarded", "held"}) bench.publish(text, "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    bench.publish("bad", "b");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    healed_ = true;
    bench.instruct(redriven(*exhume(bench.buried.at(0))));
    bench.instruct(discarded(*exhume(bench.buried.at(1))));
    bench.instruct(redriven(*exhume(bench.buried.at(2))));
    bench.instruct(key_release("orders", "payment", "b"));
    bench.instruct({.key = "a", .value = "not an instruction"});
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"bad", "held"}));
    const auto held = co_await bench.database.one<int>("select count(*) from skerry_held_keys");
    EXPECT_EQ(held, 0);
    EXPECT_EQ(bench.buried.size(), 4u);
  });
}

TEST_F(SubscriberRetryTest, a_redrive_waits_as_long_as_the_member_lacks_its_partition_of_the_topic) {
  run([this](Bench& bench) -> Task<> {
    subscribe(bench, Code::kInternal);
    bench.kafka.create(retry_topic("orders", "payment"), 3);
    bench.instruct(redrive_via(bench, 2));
    bench.subscriber_options.unpaired_report_interval = 0ms;
    int turns = 0;
    bench.subscriber_options.forward = [&turns](const kafka::Record&, std::int32_t) { return count_turn(&turns); };
    const auto has_waited = [&] { return turns >= 3 || bench.kafka.all_committed(); };
    co_await bench.with_member([&] { return eventually(has_waited); });
    EXPECT_EQ(bench.count("handled"), 0);
    bench.kafka.create("orders", 3);
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(bench.count("handled"), 1);
  });
}

TEST_F(SubscriberRetryTest, the_redrive_of_a_moved_key_does_not_overlap_a_queued_event_on_another_member) {
  run([](Bench& bench) -> Task<> {
    use_queue(bench);
    Texts started;
    Event proceed;
    bench.on<StringValue>([&](StringValue message) -> Task<> {
      started.push_back(message.value());
      if (message.value() == "queued") co_await proceed.wait();
    });
    co_await bench.with_member([&] {
      return bench.with_member([&]() -> Task<> {
        co_await leave_queued(bench, event_at(bench, "queued", 0, 2'000), 5);
        co_await eventually([&] { return !started.empty(); });
        bench.instruct(redrive_via(bench, 1));
        co_await bench.until_all_committed();
        EXPECT_EQ(started, Texts{"queued"});
        proceed.set();
        co_await until_queued(bench, 0);
      });
    });
    EXPECT_EQ(started, (Texts{"queued", "redriven"}));
  });
}

TEST_F(SubscriberRetryTest, the_redrive_of_a_moved_key_does_not_overlap_a_parked_event_on_another_member) {
  run([](Bench& bench) -> Task<> {
    bench.options.ordering = Ordering::kBySequence;
    bench.options.park_limit = 0ms;
    int turns = 0;
    bench.subscriber_options.forward = [&turns](const kafka::Record&, std::int32_t) { return count_turn(&turns); };
    bench.subscriber_options.looks_moved = [](kafka::Record) -> Task<bool> { co_return true; };
    Texts started;
    Event proceed;
    bench.on<StringValue>([&](StringValue message) -> Task<> {
      started.push_back(message.value());
      if (message.value() == "parked") co_await proceed.wait();
    });
    StringValue message;
    message.set_value("parked");
    kafka::Record early = bench.record(message, "a", {.sequence = 3});
    early.partition = 0;
    co_await bench.with_member([&] {
      return bench.with_member([&]() -> Task<> {
        bench.kafka.append(early);
        co_await eventually([&] { return !started.empty(); });
        bench.instruct(redrive_via(bench, 1));
        co_await eventually([&] { return turns >= 3 || started.size() > 1; });
        EXPECT_EQ(started, Texts{"parked"});
        proceed.set();
        co_await bench.until_all_committed();
      });
    });
    EXPECT_EQ(started, (Texts{"parked", "redriven"}));
    const auto leases = co_await bench.database.one<int>("select count(*) from skerry_key_leases");
    EXPECT_EQ(leases, 0);
  });
}

TEST_F(SubscriberRetryTest, a_key_lease_passes_to_the_next_owner_of_its_partition_and_to_others_once_expired) {
  run([](Bench& bench) -> Task<> {
    const auto lease = [&](std::int32_t partition, std::chrono::milliseconds duration) {
      return bench.store.ordering.lease_key(bench.database, {"orders", partition}, "a", duration);
    };
    std::vector<bool> taken;
    taken.push_back(co_await lease(0, 1h));
    taken.push_back(co_await lease(1, 1h));
    taken.push_back(co_await lease(0, -1h));
    taken.push_back(co_await lease(1, 1h));
    EXPECT_EQ(taken, (std::vector{true, false, true, true}));
  });
}

TEST_F(SubscriberRetryTest, a_redriven_plain_record_keeps_its_id_and_position) {
  run([](Bench& bench) -> Task<> {
    bench.options.accept_plain_records = true;
    Texts ids;
    bench.on<StringValue>([&](StringValue, EventContext context) -> Task<> {
      ids.push_back(context.event().id);
      co_await Error::invalid_argument("no");
    });
    bench.kafka.append({.topic = "orders", .partition = 1, .value = "", .timestamp = kafka::Timestamp(1234ms)});
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    bench.instruct(redriven(*exhume(bench.buried.at(0))));
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(ids, (Texts{"1-0-1234", "1-0-1234"}));
    EXPECT_EQ(exhume(bench.buried.at(1))->record, bench.kafka.log({"orders", 1}).at(0));
  });
}

TEST_F(SubscriberRetryTest, a_corrupt_waiting_event_hides_no_other_of_its_partition) {
  run([](Bench& bench) -> Task<> {
    const sql::Blob corrupt{"\xff"};
    for (const char* key : {"corrupt", "intact"}) {
      co_await bench.database.execute("update skerry_retries set record = ?", corrupt);
      co_await bench.database.execute("update skerry_parked set record = ?", corrupt);
      kafka::Record record = event_at(bench, key, 0, 1'000);
      record.key = key;
      co_await leave_queued(bench, record, 0);
      const internal::AggregateKey aggregate{.topic = "orders", .source = "order", .subject = key};
      (void)co_await bench.database.transaction(
          [&](sql::Transaction& tx) { return bench.store.ordering.park(tx, aggregate, 1, record); });
    }
    const kafka::TopicPartition partition{"orders", 0};
    const auto due = co_await bench.store.retries.due(partition);
    EXPECT_TRUE(due.size() == 1 && due[0].key == "intact");
    const auto releases = co_await bench.store.ordering.releases(bench.database, partition, bench.options);
    EXPECT_TRUE(releases.size() == 1 && releases[0].record.key == "intact");
  });
}

TEST_F(SubscriberRetryTest, tombstones_and_transaction_markers_are_passed_over_and_committed) {
  run([this](Bench& bench) -> Task<> {
    subscribe(bench, Code::kInternal);
    bench.kafka.append({.topic = "orders", .partition = 0, .key = "a"});
    for (const std::int32_t partition : {0, 1}) bench.kafka.append_marker({"orders", partition});
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(bench.count("passed_over"), 1);
    EXPECT_TRUE(bench.buried.empty());
  });
}

TEST_F(SubscriberRetryTest, a_queued_event_is_retried_after_the_clock_has_gone_back) {
  run([this](Bench& bench) -> Task<> {
    use_queue(bench);
    subscribe(bench, Code::kUnavailable);
    bench.publish("bad", "a");
    co_await bench.with_member([&] { return until_queued(bench, 1); });
    co_await bench.database.execute("update skerry_retries set due_at = ?", internal::now_ms() + 7'200'000);
    healed_ = true;
    co_await bench.with_member([&] { return until_queued(bench, 0); });
  });
}

}  // namespace
}  // namespace skerry::events
