// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/checkpoints.h"

#include <gtest/gtest.h>

#include "skerry/async/race.h"
#include "skerry/events/internal/event_gaps.h"
#include "skerry/events/testing/bench.h"

namespace skerry::events::internal::checkpoints_test {

using testing::Bench;
using Texts = std::vector<std::string>;

kafka::PartitionOffset at(std::int64_t offset, const std::optional<ReplayState>& state = std::nullopt) {
  return {{"orders", 0}, offset, with_serial(state ? metadata_of(*state) : "", 7)};
}

TEST(Checkpoint, only_a_lower_number_opens_a_gap) {
  const Checkpoint stored{.serial = 5, .next_offset = 10};
  EXPECT_EQ(next_checkpoint(stored, 6, at(14)).missing(), 4);
  EXPECT_EQ(next_checkpoint({}, 6, at(14)).missing(), 14) << "an empty database";
  EXPECT_EQ(next_checkpoint(stored, 6, at(3)).missing(), 3) << "a re-created topic";
  EXPECT_EQ(next_checkpoint(stored, 5, at(14)).missing(), 0) << "a commit that did not wait for the database";
  EXPECT_EQ(next_checkpoint(stored, serial_in(""), at(14)).missing(), 0) << "an older version or an operator";
  EXPECT_EQ(next_checkpoint(stored, 2, at(3)).missing(), 0) << "an older broker";
  const ReplayState running{.replay = {.id = "0a"}, .processed = 14, .until = 14};
  EXPECT_EQ(serial_in(at(2, running).metadata), 7);
  EXPECT_EQ(next_checkpoint(stored, 6, at(2, running)).missing(), 4);
  const Checkpoint open = next_checkpoint(stored, 6, at(14));
  EXPECT_EQ(next_checkpoint(open, 9, at(20)).missing(), 10) << "a second restore";
}

TEST(Checkpoint, only_a_later_replay_of_the_whole_gap_closes_it) {
  ReplayState state{.replay = {.id = "0a", .since_ms = 1}, .from = 10, .processed = 14, .until = 14};
  const Checkpoint open = next_checkpoint({.serial = 5, .next_offset = 10}, 6, at(12, state));
  const auto missing = [&](std::int64_t offset) { return next_checkpoint(open, 7, at(offset, state)).missing(); };
  EXPECT_EQ(missing(14), 4);
  state.replay.id = "0b";
  EXPECT_EQ(missing(13), 4);
  EXPECT_EQ(missing(14), 0);
  state.from = 11;
  EXPECT_EQ(missing(14), 4);
  state.replay.since_ms = 0;
  EXPECT_EQ(missing(14), 0);
  state.cancelled_at = 12;
  EXPECT_EQ(missing(14), 4);
}

class SubscriberCheckpointTest : public testing::EventsTest {
 protected:
  static Task<> with_member(Bench& bench, std::function<Task<>()> body) {
    co_await Checkpoints::create_tables(bench.database);
    GroupHandler handler(bench.parts());
    Checkpoints checkpoints(handler.parts());
    Subscriber subscriber(checkpoints.around(bench.kafka.join()), handler, bench.subscriber_options);
    Channel<bool> stop(1);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return race(subscriber.run(stop), checkpoints.run()); });
      co_await body();
      stop.close();
    });
  }
  static Task<> handle(Bench& bench, std::string text) {
    bench.publish(text, "a", {.id = text});
    co_await bench.until_all_committed();
  }
  static Task<> until_missing(Bench& bench, std::int64_t count) {
    co_await testing::eventually([&]() -> Task<bool> {
      const std::vector<EventGap> gaps = co_await list_gaps(bench.database);
      double gauge = 0;
      for (const char* number : {"0", "1"}) gauge += bench.metrics.missing.with({"orders", "payment", number}).value();
      const std::int64_t listed = gaps.empty() ? 0 : gaps.front().end_offset - gaps.front().first_offset;
      co_return listed == count&& gauge == static_cast<double>(count);
    });
  }
  /// Returns the database to its state after the event "1".
  static Task<> restore(Bench& bench) {
    co_await bench.database.execute("delete from seen where value <> '1'");
    co_await bench.database.execute("delete from skerry_inbox where id <> '1'");
    co_await bench.database.execute("update skerry_checkpoints set serial_number = 1, next_offset = 1");
  }
};

TEST_F(SubscriberCheckpointTest, a_restored_database_is_reported_across_restarts_until_a_replay_has_filled_it) {
  run([](Bench& bench) -> Task<> {
    bench.on<testing::StringValue>(testing::see);
    for (const char* text : {"1", "2", "3"}) co_await with_member(bench, [&] { return handle(bench, text); });
    co_await until_missing(bench, 0);
    co_await restore(bench);
    co_await with_member(bench, [&]() -> Task<> {
      co_await until_missing(bench, 2);
      co_await handle(bench, "4");
    });
    co_await with_member(bench, [&]() -> Task<> {
      co_await until_missing(bench, 2);
      bench.replay("0a");
      co_await until_missing(bench, 0);
    });
    const Texts seen = co_await testing::all_seen(bench.database);
    EXPECT_EQ(seen, (Texts{"1", "4", "2", "3"}));
  });
}

TEST_F(SubscriberCheckpointTest, commits_that_a_failover_loses_under_a_running_member_are_reported_until_dismissed) {
  run([](Bench& bench) -> Task<> {
    bench.on<testing::StringValue>(testing::see);
    co_await with_member(bench, [&]() -> Task<> {
      for (const char* text : {"1", "2"}) co_await handle(bench, text);
      co_await restore(bench);
      co_await handle(bench, "3");
      co_await until_missing(bench, 2);
      (void)co_await dismiss_gaps(bench.database);
      co_await handle(bench, "4");
      co_await until_missing(bench, 0);
    });
  });
}

TEST_F(SubscriberCheckpointTest, a_member_that_keeps_no_checkpoints_leaves_no_gap) {
  run([](Bench& bench) -> Task<> {
    bench.on<testing::StringValue>(testing::see);
    co_await with_member(bench, [&] { return handle(bench, "1"); });
    co_await bench.with_member([&] { return handle(bench, "2"); });
    co_await with_member(bench, [&] { return handle(bench, "3"); });
    co_await until_missing(bench, 0);
  });
}

}  // namespace skerry::events::internal::checkpoints_test
