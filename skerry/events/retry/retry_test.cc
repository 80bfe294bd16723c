// SPDX-License-Identifier: Apache-2.0
//
// Tests of the retry queue and of the retry topic.
#include <gtest/gtest.h>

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

}  // namespace
}  // namespace skerry::events
