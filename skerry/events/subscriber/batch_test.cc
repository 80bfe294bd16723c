// SPDX-License-Identifier: Apache-2.0
//
// Tests for handlers that take a batch.
#include <gtest/gtest.h>

#include <set>

#include "skerry/events/testing/bench.h"

namespace skerry::events::batch_test {

using testing::Bench;
using testing::eventually;
using testing::StringValue;
using Texts = std::vector<std::string>;

class SubscriberBatchTest : public testing::EventsTest {
 protected:
  /// Whether this many events are running or waiting for their batch.
  static bool have_begun(Bench& bench, int events) {
    return bench.metrics.consumed.with({"orders", "payment"}).value() >= events;
  }
  /// Publishes the texts, each under its first letter, while a batch of the one event "first" is held.
  Task<> publish_behind_first(Bench& bench, Texts texts, int keys) {
    // Both partitions get a record, after which their events need no crash mark and reach the batch at once.
    for (const std::int32_t partition : {0, 1})
      bench.kafka.append({.topic = "orders", .partition = partition, .key = "gone"});
    co_await bench.until_all_committed();
    bench.publish("first", "first");
    co_await eventually([this] { return !sizes_.empty(); });
    for (const std::string& text : texts) bench.publish(text, text.substr(0, 1));
    co_await eventually([&] { return have_begun(bench, 3 + keys); });
    go_on_.set();
  }
  void subscribe(Bench& bench) {
    bench.on<StringValue>([this](Batch<StringValue> batch, sql::Transaction& tx) -> Task<> {
      sizes_.push_back(batch.size());
      co_await go_on_.wait();
      std::set<std::string> keys;
      for (const auto& [message, context] : batch) {
        EXPECT_TRUE(keys.insert(context.key()).second);
        co_await testing::see(message, context, tx);
        if (message.value() == "refused") co_await Error::invalid_argument("no");
        if (message.value() == "panic") panic("a bug");
        Event never;
        if (message.value() == "hang" && !std::exchange(has_hung_, true)) co_await never.wait();
      }
    });
  }
  static Task<Texts> sorted_seen(Bench& bench) {
    return bench.database.query<std::string>("select value from seen order by value");
  }

  std::vector<std::size_t> sizes_;
  Event go_on_;
  bool has_hung_ = false;
};

TEST_F(SubscriberBatchTest, takes_what_has_arrived_meanwhile_and_keeps_the_order_of_a_key) {
  run([this](Bench& bench) -> Task<> {
    subscribe(bench);
    co_await bench.with_member([&]() -> Task<> {
      const Texts texts{"a1", "b1", "a2", "c1", "a3"};
      co_await publish_behind_first(bench, texts, 3);
      co_await bench.until_all_committed();
    });
    EXPECT_EQ(sizes_, (std::vector<std::size_t>{1, 3, 1, 1}));
    const Texts of_key =
        co_await bench.database.query<std::string>("select value from seen where value like 'a%' order by n");
    EXPECT_EQ(of_key, (Texts{"a1", "a2", "a3"}));
  });
}

TEST_F(SubscriberBatchTest, only_the_events_that_fail_alone_become_dead_letters) {
  run([this](Bench& bench) -> Task<> {
    subscribe(bench);
    co_await bench.with_member([&]() -> Task<> {
      const Texts texts{"a", "panic", "refused", "b"};
      co_await publish_behind_first(bench, texts, 4);
      co_await bench.until_all_committed();
    });
    EXPECT_EQ(sizes_.at(1), 4U);
    EXPECT_EQ(bench.buried.size(), 2U);
    EXPECT_EQ(co_await sorted_seen(bench), (Texts{"a", "b", "first"}));
  });
}

TEST_F(SubscriberBatchTest, an_interrupted_batch_takes_effect_once) {
  run([this](Bench& bench) -> Task<> {
    subscribe(bench);
    co_await bench.with_dying_member([&]() -> Task<> {
      const Texts texts{"a", "hang", "b"};
      co_await publish_behind_first(bench, texts, 3);
      co_await eventually([this] { return has_hung_; });
    });
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(co_await sorted_seen(bench), (Texts{"a", "b", "first", "hang"}));
  });
}

TEST_F(SubscriberBatchTest, the_inbox_records_a_batch_that_has_no_transaction) {
  run([](Bench& bench) -> Task<> {
    std::size_t events = 0;
    bench.on<StringValue>([&](Batch<StringValue> batch) -> Task<> {
      events += batch.size();
      co_return;
    });
    for (int key = 0; key < 20; ++key) {
      const kafka::Record record = bench.record(StringValue(), std::to_string(key));
      for (int copy = 0; copy < 2; ++copy) bench.kafka.append(record);
    }
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(events, 20U);
  });
}

Task<> store_all(events::Batch<StringValue> batch, sql::Transaction& tx) {
  std::vector<std::vector<sql::Value>> rows;
  for (const auto& [message, context] : batch) rows.push_back(sql::values(message.value()));
  co_await tx.execute_each("insert into seen (value) values (?)", std::move(rows));
}

TEST_F(SubscriberBatchTest, an_early_event_is_parked_instead_of_joining) {
  run([](Bench& bench) -> Task<> {
    bench.options.ordering = Ordering::kBySequence;
    bench.on<StringValue>(store_all);
    for (const int sequence : {2, 1, 3}) bench.publish(std::to_string(sequence), "k", {.sequence = sequence});
    co_await bench.with_member([&] { return eventually([&] { return bench.count("handled") == 3; }); });
    EXPECT_EQ(co_await testing::all_seen(bench.database), (Texts{"1", "2", "3"}));
  });
}

}  // namespace skerry::events::batch_test
