// SPDX-License-Identifier: Apache-2.0
//
// Tests for records that cannot be handled.
#include <gtest/gtest.h>

#include <cerrno>

#include "skerry/events/subscriber/retry.h"
#include "skerry/events/testing/bench.h"
#include "skerry/testing/eventually.h"

namespace skerry::events {
namespace {

using skerry::testing::eventually;
using namespace std::chrono_literals;
using testing::all_seen;
using testing::Bench;
using testing::Int64Value;
using testing::see;
using testing::StringValue;
using Texts = std::vector<std::string>;

/// Handles all but the text "bad".
Task<> see_good(StringValue message, EventContext context, sql::Transaction& tx) {
  if (message.value() == "bad") co_await Error::internal("this one is bad");
  co_await see(message, context, tx);
}

class SubscriberDeadLetterTest : public testing::EventsTest {
 protected:
  static void publish_version(Bench& bench, std::int64_t version) {
    bench.publish(std::to_string(version), "o-1", {.id = fmt::format("v{}", version), .sequence = version});
  }
  static DeadLetter letter(const Bench& bench, std::size_t index = 0) { return *exhume(bench.buried.at(index)); }
};

TEST_F(SubscriberDeadLetterTest, dead_letters_persistently_failing_event_and_continues) {
  run([](Bench& bench) -> Task<> {
    bench.on<StringValue>(see_good);
    bench.publish("bad", "a", {.id = "e-bad"});
    bench.publish("good", "a");
    const kafka::Record original = bench.kafka.log({"orders", 0}).empty() ? bench.kafka.log({"orders", 1}).front()
                                                                          : bench.kafka.log({"orders", 0}).front();
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"good"}));
    EXPECT_EQ(bench.buried.size(), 1u);
    EXPECT_EQ(bench.buried.front().topic, "orders.payment.dlq");
    const DeadLetter dead = letter(bench);
    EXPECT_EQ(dead.death.reason, DeadReason::kFailed);
    EXPECT_EQ(dead.death.attempts, 3u);
    EXPECT_NE(dead.death.error.find("this one is bad"), std::string::npos);
    EXPECT_EQ(dead.death.position, position_of(original));
    EXPECT_EQ(dead.record, original);
    EXPECT_EQ(bench.metrics.dead_letters.with({"orders", "payment", "failed"}).value(), 1);
  });
}

TEST_F(SubscriberDeadLetterTest, takes_its_attempts_from_the_general_retry_policy) {
  run([](Bench& bench) -> Task<> {
    bench.options.retry = skerry::RetryPolicy{.attempts = 5, .backoff = {.max = std::chrono::milliseconds(1)}};
    bench.on<StringValue>(see_good);
    bench.publish("bad", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(letter(bench).death.attempts, 5u);
  });
}

TEST(EventRetryPolicy, keeps_the_whole_backoff_of_the_general_policy) {
  using std::chrono::milliseconds;
  const skerry::RetryPolicy policy{
      .backoff = {.first = milliseconds(40), .max = milliseconds(200), .factor = 3, .jitter = 0.25}};
  const SubscribeOptions options{.retry = policy};
  EXPECT_EQ(to_policy(options.retry).delay_after(2, 0.5), milliseconds(105));
  EXPECT_EQ(to_policy(options.retry).delay_after(3, 0), milliseconds(200));
  EXPECT_TRUE(to_policy(RetryPolicy{.max_attempts = UINT32_MAX}).has_attempts_left(1'000'000));
}

TEST_F(SubscriberDeadLetterTest, dead_letters_invalid_event_without_blocking_partition) {
  run([](Bench& bench) -> Task<> {
    bench.on<StringValue>(see_good);
    bench.kafka.append({.topic = "orders", .key = "a", .value = "hello"});
    bench.publish("good", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(letter(bench).death.reason, DeadReason::kNotAnEvent);
    EXPECT_EQ(letter(bench).death.attempts, 0u);
    EXPECT_EQ(bench.count("handled"), 1);
  });
}

TEST_F(SubscriberDeadLetterTest, dead_letters_undecodable_data_immediately) {
  run([](Bench& bench) -> Task<> {
    bench.on<StringValue>(see_good);
    kafka::Record record = bench.record(StringValue(), "a");
    record.value = "\xff\xff\xff";
    bench.kafka.append(record);
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(letter(bench).death.reason, DeadReason::kNotAnEvent);
    EXPECT_EQ(letter(bench).death.attempts, 1u);
  });
}

TEST_F(SubscriberDeadLetterTest, dead_letters_unknown_type_unless_ignored) {
  run([](Bench& bench) -> Task<> {
    bench.on<StringValue>(see_good);
    bench.kafka.append(bench.record(Int64Value(), "a"));
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(letter(bench).death.reason, DeadReason::kUnknownType);
    bench.options.unknown_type = UnknownType::kIgnore;
    bench.kafka.append(bench.record(Int64Value(), "a"));
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(bench.buried.size(), 1u);
  });
}

TEST_F(SubscriberDeadLetterTest, does_not_retry_permanent_error) {
  run([](Bench& bench) -> Task<> {
    int calls = 0;
    bench.on<StringValue>([&](StringValue, EventContext) -> Task<> {
      ++calls;
      co_await Error::invalid_argument("no such card");
    });
    bench.publish("x", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(calls, 1);
    EXPECT_EQ(letter(bench).death.reason, DeadReason::kPermanent);
  });
}

TEST_F(SubscriberDeadLetterTest, retries_only_the_failed_dead_letter_write) {
  run([](Bench& bench) -> Task<> {
    int calls = 0;
    bench.on<StringValue>([&](StringValue, EventContext) -> Task<> {
      ++calls;
      co_await Error::invalid_argument("no");
    });
    bench.failing_burials = 2;
    bench.publish("x", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(calls, 1);
    EXPECT_EQ(bench.buried.size(), 1u);
  });
}

TEST_F(SubscriberDeadLetterTest, counts_attempts_across_crashes) {
  run([](Bench& bench) -> Task<> {
    int calls = 0;
    bench.on<StringValue>([&](StringValue, EventContext, sql::Transaction&) -> Task<> {
      ++calls;
      Event never;
      co_await never.wait();  // until the process dies
    });
    bench.publish("poison", "a");
    for (int death = 1; death <= 3; ++death) {
      co_await bench.with_dying_member([&] { return eventually([&] { return calls == death; }); });
    }
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(calls, 3);
    EXPECT_EQ(letter(bench).death.reason, DeadReason::kFailed);
  });
}

TEST_F(SubscriberDeadLetterTest, handles_redriven_event_even_after_later_versions) {
  run([](Bench& bench) -> Task<> {
    bench.options.ordering = Ordering::kBySequence;
    bool healed = false;
    bench.on<StringValue>([&](StringValue message, EventContext context, sql::Transaction& tx) -> Task<> {
      if (message.value() == "1" && !healed) co_await Error::invalid_argument("not yet");
      co_await see(message, context, tx);
    });
    bench.publish("1", "a", {.id = "one", .sequence = 1});
    bench.publish("2", "a", {.id = "two", .sequence = 2});
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    healed = true;
    bench.kafka.append(redriven(letter(bench)));
    bench.kafka.append(redriven(letter(bench)));
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"2", "1"}));
    EXPECT_EQ(bench.count("duplicate"), 1);
  });
}

TEST_F(SubscriberDeadLetterTest, skips_event_redriven_for_another_group) {
  run([](Bench& bench) -> Task<> {
    bench.on<StringValue>(see_good);
    kafka::Record record = bench.record(StringValue(), "a");
    record.partition = 0;
    DeathCertificate death{.position = {.topic = "orders"}, .group = "points"};
    bench.kafka.append(redriven(*exhume(bury(record, death))));
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(bench.count("passed_over"), 1);
    EXPECT_EQ(bench.count("handled"), 0);
  });
}

TEST_F(SubscriberDeadLetterTest, holds_key_of_dead_letter_when_configured) {
  run([](Bench& bench) -> Task<> {
    bench.options.after_dead_letter = AfterDeadLetter::kHoldKey;
    bool healed = false;
    bench.on<StringValue>([&](StringValue message, EventContext context, sql::Transaction& tx) -> Task<> {
      if (message.value() == "a1" && !healed) co_await Error::invalid_argument("not yet");
      co_await see(message, context, tx);
    });
    for (const char* text : {"a1", "a2", "a3"}) bench.publish(text, "a");
    bench.publish("b1", "b");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"b1"}));
    EXPECT_EQ(bench.buried.size(), 3u);
    EXPECT_EQ(letter(bench, 1).death.reason, DeadReason::kHeld);
    EXPECT_TRUE(letter(bench, 1).death.key_held);

    healed = true;
    for (std::size_t i = 0; i < 3; ++i) bench.kafka.append(redriven(letter(bench, i)));
    bench.publish("a4", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"b1", "a1", "a2", "a3", "a4"}));
    EXPECT_EQ(bench.buried.size(), 3u);
  });
}

TEST_F(SubscriberDeadLetterTest, frees_a_held_key_when_its_dead_letters_are_discarded) {
  run([](Bench& bench) -> Task<> {
    bench.options.after_dead_letter = AfterDeadLetter::kHoldKey;
    bench.on<StringValue>(see_good);
    bench.options.retry.max_attempts = 1;
    bench.publish("bad", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    bench.kafka.append(discarded(letter(bench)));
    bench.publish("good", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"good"}));
  });
}

TEST_F(SubscriberDeadLetterTest, keeps_key_held_when_redriven_event_fails_again) {
  run([](Bench& bench) -> Task<> {
    bench.options.after_dead_letter = AfterDeadLetter::kHoldKey;
    bench.options.retry.max_attempts = 1;
    bench.on<StringValue>(see_good);
    bench.publish("bad", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    bench.kafka.append(redriven(letter(bench)));
    bench.publish("good", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(bench.buried.size(), 3u);
    bench.kafka.append(discarded(letter(bench, 1)));
    bench.kafka.append(redriven(letter(bench, 2)));
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const auto held = co_await bench.database.one<int>("select count(*) from skerry_held_keys");
    EXPECT_EQ(held, 0);
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"good"}));
  });
}

TEST_F(SubscriberDeadLetterTest, preserves_version_order_for_held_key) {
  run([](Bench& bench) -> Task<> {
    bench.options.after_dead_letter = AfterDeadLetter::kHoldKey;
    bench.options.ordering = Ordering::kBySequence;
    bool healed = false;
    bench.on<StringValue>([&](StringValue message, EventContext context, sql::Transaction& tx) -> Task<> {
      if (message.value() == "1" && !healed) co_await Error::invalid_argument("not yet");
      co_await see(message, context, tx);
    });
    // 4 is parked despite the held key and dead-lettered when due. The duplicate 2 adds no dead letter.
    for (const std::int64_t version : {1, 2, 4, 2, 3}) publish_version(bench, version);
    co_await bench.with_member([&] { return eventually([&] { return bench.buried.size() == 4; }); });
    EXPECT_EQ(bench.count("parked"), 1);
    EXPECT_EQ(bench.count("stale"), 1);
    for (std::size_t at = 0; at < 4; ++at) {
      EXPECT_EQ(*letter(bench, at).record.header("ce_sequence"), fmt::format("{:019}", at + 1));
      EXPECT_EQ(letter(bench, at).death.reason, at == 0 ? DeadReason::kPermanent : DeadReason::kHeld);
    }
    healed = true;
    for (std::size_t at = 0; at < 4; ++at) bench.kafka.append(redriven(letter(bench, at)));
    publish_version(bench, 5);
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "2", "3", "4", "5"}));
    EXPECT_EQ(bench.buried.size(), 4u);
  });
}

TEST_F(SubscriberDeadLetterTest, holds_key_even_after_aggregate_version_is_pruned) {
  run([](Bench& bench) -> Task<> {
    bench.options.after_dead_letter = AfterDeadLetter::kHoldKey;
    bench.options.ordering = Ordering::kBySequence;
    bench.options.park_limit = std::chrono::milliseconds(0);
    bool healed = false;
    bench.on<StringValue>([&](StringValue message, EventContext context, sql::Transaction& tx) -> Task<> {
      if (!healed) co_await Error::invalid_argument("not yet");
      co_await see(message, context, tx);
    });
    publish_version(bench, 1);
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Time future = std::chrono::system_clock::now() + std::chrono::hours(1);
    const std::int64_t forgotten = co_await internal::OrderingGuard::prune(bench.database, future);
    EXPECT_EQ(forgotten, 1);
    healed = true;
    publish_version(bench, 2);
    co_await bench.with_member([&] { return eventually([&] { return bench.buried.size() == 2; }); });
    EXPECT_EQ(letter(bench, 1).death.reason, DeadReason::kHeld);
    for (std::size_t at = 0; at < 2; ++at) bench.kafka.append(redriven(letter(bench, at)));
    publish_version(bench, 3);
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    const Texts seen = co_await all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "2", "3"}));
  });
}

TEST_F(SubscriberDeadLetterTest, migrates_held_keys_and_holds_two_keys_at_one_offset) {
  run([this](Bench&) -> Task<> {
    auto database = co_await sql::Database::open({.path = folder_.path("first-format.db")});
    co_await database->fill_once("skerry_held_keys_1", [](sql::Transaction& tx) -> Task<> {
      co_await tx.script(
          "create table skerry_held_keys (consumer text not null, topic text not null, key blob not null, "
          "partition integer not null, offset integer not null, "
          "primary key (consumer, topic, partition, offset)) strict, without rowid;"
          "create index skerry_held_keys_by_key on skerry_held_keys (consumer, topic, key);"
          "insert into skerry_held_keys values ('payment', 'orders', cast('old' as blob), 0, 7);");
    });
    co_await internal::HeldKeys::create_tables(*database);
    const internal::HeldKeys keys("payment");
    co_await database->transaction([&](sql::Transaction& tx) -> Task<> {
      co_await keys.hold(tx, "new", {"orders", 0, 7});
      const bool new_is_held = co_await keys.is_held(tx, "orders", "new");
      EXPECT_TRUE(new_is_held);
      co_await keys.release(tx, "new", {"orders", 0, 7});
      const bool old_is_held = co_await keys.is_held(tx, "orders", "old");
      EXPECT_TRUE(old_is_held);
    });
  });
}

TEST_F(SubscriberDeadLetterTest, unavailable_errors_use_no_attempts_even_across_a_restart) {
  run([](Bench& bench) -> Task<> {
    int calls = 0;
    bool available = false;
    bench.on<StringValue>([&](StringValue, EventContext) -> Task<> {
      ++calls;
      if (!available) co_await Error::unavailable("the bank is restarting");
    });
    bench.publish("x", "a");
    co_await bench.with_member(
        [&] { return eventually([&] { return calls >= 10 || !bench.buried.empty(); }, {.poll_interval = 0ms}); });
    available = true;
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_TRUE(bench.buried.empty());
    EXPECT_EQ(bench.count("handled"), 1);
  });
}

TEST_F(SubscriberDeadLetterTest, unavailable_errors_use_attempts_after_their_timeout) {
  run([](Bench& bench) -> Task<> {
    bench.on<StringValue>([](StringValue, EventContext) -> Task<> { co_await Error::unavailable("no bank"); });
    for (const int timeout : {0, 20}) {
      bench.options.retry.unavailable_timeout = std::chrono::milliseconds(timeout);
      bench.publish("x", "a");
      co_await bench.with_member([&] { return bench.until_all_committed(); });
    }
    EXPECT_EQ(letter(bench, 0).death.attempts, 3u);
    EXPECT_GT(letter(bench, 1).death.attempts, 3u);
  });
}

TEST_F(SubscriberDeadLetterTest, an_overloaded_dependency_uses_no_attempts) {
  run([](Bench& bench) -> Task<> {
    int calls = 0;
    bench.on<StringValue>([&calls](StringValue, EventContext) -> Task<> {
      if (++calls < 10) co_await Error::resource_exhausted("busy").with_detail("reason", "OVERLOADED");
    });
    bench.publish("x", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(calls, 10);
  });
}

TEST_F(SubscriberDeadLetterTest, a_full_disk_uses_no_attempts) {
  run([](Bench& bench) -> Task<> {
    const Error full = Error::resource_exhausted("the disk is full");
    const std::vector<Error> errors{Error(full).with_detail("sqlite", "database or disk is full"),
                                    Error(full).with_detail("sqlstate", "53100"), system_error(ENOSPC, "write")};
    std::size_t calls = 0;
    bench.on<StringValue>([&](StringValue, EventContext) -> Task<> {
      if (const std::size_t kind = calls++ / 4; kind < errors.size()) co_await Error(errors[kind]);
    });
    bench.publish("x", "a");
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(bench.count("handled"), 1);
  });
}

}  // namespace
}  // namespace skerry::events
