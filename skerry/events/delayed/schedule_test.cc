// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/delayed/schedule.h"

#include <gtest/gtest.h>

#include "skerry/base/clock.h"
#include "skerry/events/testing/outbox_bench.h"

namespace skerry::events {
namespace {

using namespace std::chrono_literals;
using skerry::testing::eventually;
using testing::OutboxUser;
using testing::RecordingKafka;
using Texts = std::vector<std::string>;

class OutboxScheduleTest : public testing::OutboxBench {
 protected:
  static Task<bool> cancel(OutboxUser& user, const std::string& name) {
    return user.database->transaction([&user, name](sql::Transaction& tx) { return user.outbox->cancel(tx, name); });
  }
  static Task<> until_sent(RecordingKafka& kafka, std::size_t count) {
    return eventually([&kafka, count] { return kafka.records.size() >= count; });
  }
};

TEST_F(OutboxScheduleTest, publishes_events_in_the_order_of_their_times_and_not_earlier) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    RecordingKafka kafka;
    const Time start = system_now();
    co_await user.publish("never", "k", {.delay = 24h});
    co_await user.publish("second", "k", {.deliver_at = start + 300ms});
    co_await user.publish("first", "k", {.deliver_at = start + 200ms});
    co_await relaying(user, kafka, [&] { return until_sent(kafka, 2); });
    EXPECT_GE(system_now(), start + 300ms);
    EXPECT_EQ(kafka.texts("k"), (Texts{"first", "second"}));
    EXPECT_EQ(decode_event(kafka.records.front().headers, "")->time, start + 200ms);
  });
}

TEST_F(OutboxScheduleTest, another_process_publishes_what_was_committed_and_not_cancelled) {
  run([this]() -> Task<> {
    {
      OutboxUser first = co_await join();
      (void)co_await first.database
          ->transaction([&](sql::Transaction& tx) -> Task<> {
            co_await first.outbox->publish(tx, testing::StringValue(), "k", {.delay = 0ms});
            co_await Error::internal("rolled back");
          })
          .result();
      co_await first.publish("cancelled", "k", {.delay = 0ms, .schedule_name = "timeout/1"});
      co_await first.publish("replaced", "k", {.delay = 24h, .schedule_name = "timeout/2"});
      co_await first.publish("kept", "k", {.delay = 1ms, .schedule_name = "timeout/2"});
      const bool cancelled = co_await cancel(first, "timeout/1");
      EXPECT_TRUE(cancelled);
    }
    OutboxUser second = co_await join();
    RecordingKafka kafka;
    co_await relaying(second, kafka, [&] { return until_sent(kafka, 1); });
    EXPECT_EQ(kafka.records.size(), 1u);
    EXPECT_EQ(kafka.texts("k"), (Texts{"kept"}));
    const bool too_late = !co_await cancel(second, "timeout/2");
    EXPECT_TRUE(too_late);
    const auto left = co_await second.database->one<int>("select count(*) from skerry_scheduled");
    EXPECT_EQ(left, 0);
  });
}

TEST_F(OutboxScheduleTest, events_of_one_name_for_two_topics_both_wait_and_are_cancelled_together) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    co_await user.publish("here", "k", {.topic = "orders", .delay = 24h, .schedule_name = "same"});
    co_await user.publish("there", "k", {.topic = "audit", .delay = 24h, .schedule_name = "same"});
    const auto waiting = co_await user.database->one<int>("select count(*) from skerry_scheduled");
    EXPECT_EQ(waiting, 2);
    const bool cancelled = co_await cancel(user, "same");
    EXPECT_TRUE(cancelled);
    const auto left = co_await user.database->one<int>("select count(*) from skerry_scheduled");
    EXPECT_EQ(left, 0);
  });
}

TEST_F(OutboxScheduleTest, two_timers_release_more_than_a_batch_once) {
  run([this]() -> Task<> {
    OutboxUser one = co_await join();
    OutboxUser other = co_await join();
    constexpr std::size_t kEvents = internal::kMaxReleasedEvents * 2 + 1;
    co_await one.database->transaction([&](sql::Transaction& tx) -> Task<> {
      for (std::size_t i = 0; i < kEvents; ++i) {
        co_await one.outbox->publish(tx, testing::StringValue(), std::to_string(i), {.delay = 0ms});
      }
    });
    RecordingKafka kafka;
    co_await relaying(one, kafka, [&] { return relaying(other, kafka, [&] { return until_sent(kafka, kEvents); }); });
    std::set<std::string> keys;
    for (const kafka::Record& record : kafka.records) keys.insert(*record.key);
    EXPECT_EQ(keys.size(), kEvents);
  });
}

TEST(ScheduleOptions, contradictions_are_refused) {
  const auto problem = [](PublishOptions options) {
    const auto event = make_event(testing::StringValue(), "order", "k", std::move(options));
    return event ? std::string() : event.error().message();
  };
  EXPECT_TRUE(problem({.delay = 1s, .deliver_at = system_now()}).contains("only one"));
  EXPECT_TRUE(problem({.delay = std::chrono::milliseconds::max()}).contains("days ahead"));
  EXPECT_TRUE(problem({.schedule_name = "timeout"}).contains("needs delay"));
  EXPECT_TRUE(problem({.delay = 1s, .schedule_name = "a\nb"}).contains("control characters"));
  EXPECT_EQ(problem({.delay = -1s}), "");
}

TEST_F(OutboxScheduleTest, a_corrupt_event_is_kept_and_delays_no_other) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    RecordingKafka kafka;
    co_await user.publish("corrupt", "k", {.delay = 0ms, .schedule_name = "corrupt"});
    co_await user.database->execute("update skerry_scheduled set record = ?", sql::Blob{"\xff"});
    co_await user.publish("sound", "k", {.delay = 0ms});
    co_await relaying(user, kafka, [&] { return until_sent(kafka, 1); });
    EXPECT_EQ(kafka.texts("k"), Texts{"sound"});
    const bool kept = co_await cancel(user, "corrupt");
    EXPECT_TRUE(kept);
  });
}

}  // namespace
}  // namespace skerry::events
