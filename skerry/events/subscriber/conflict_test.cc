// SPDX-License-Identifier: Apache-2.0
//
// Tests that handlers do not abort each other without need.
#include <gtest/gtest.h>

#include "skerry/events/subscriber/conflict_limit.h"
#include "skerry/events/testing/bench.h"

namespace skerry::events::conflict_test {

using testing::Bench;
using testing::StringValue;

TEST(ConflictLimit, ignores_rare_conflicts_falls_under_many_and_recovers) {
  internal::ConflictLimit limit(64);
  for (int event = 0; event < 1'000; ++event) limit.note_end(event % 20 == 0);
  EXPECT_EQ(limit.value(), 64U);
  for (int event = 0; event < 100; ++event) limit.note_end(event % 2 == 0);
  limit.tick();
  EXPECT_EQ(limit.value(), 1U);
  for (int second = 0; second < 6; ++second) limit.tick();
  EXPECT_EQ(limit.value(), 64U);
}

TEST(CrashMarks, are_only_for_records_that_existed_at_the_assignment) {
  internal::KeyedDispatcher dispatcher({});
  dispatcher.assign({"orders", 0});
  dispatcher.note_log_end({"orders", 0}, 2);
  for (std::int64_t offset = 0; offset < 4; ++offset) {
    kafka::Record record{.topic = "orders", .partition = 0};
    record.offset = offset;
    dispatcher.push(record);
    EXPECT_EQ(dispatcher.take({}).value().suspect, offset < 2);
  }
}

class ConflictsOnPostgres : public testing::EventsTest {
 protected:
  ConflictsOnPostgres() { databases_.use(sql::Engine::kPostgres); }

  static Task<> handle_backlog(Bench& bench) {
    for (int key = 0; key < 200; ++key) bench.publish("x", std::to_string(key), {.sequence = 1});
    co_await bench.with_member([&] { return bench.until_all_committed(); });
    EXPECT_EQ(bench.count("handled"), 200);
  }
};

TEST_F(ConflictsOnPostgres, independent_events_have_none_after_a_start) {
  run([](Bench& bench) -> Task<> {
    // With these statistics, every statement scans the whole table.
    co_await bench.database.execute("insert into skerry_attempts values ('', '', 0, 0, 0, 0)");
    co_await bench.database.execute("analyze skerry_attempts");
    bench.options.ordering = Ordering::kBySequence;
    bench.on<StringValue>(testing::see);
    co_await handle_backlog(bench);
    EXPECT_EQ(bench.database.stats().retries, 0U);
  });
}

TEST_F(ConflictsOnPostgres, parked_events_have_none_when_they_are_released) {
  run([](Bench& bench) -> Task<> {
    bench.options.ordering = Ordering::kBySequence;
    bench.on<StringValue>(testing::see);
    for (int key = 0; key < 100; ++key) bench.publish("x", std::to_string(key), {.sequence = 2});
    co_await bench.with_member([&]() -> Task<> {
      co_await bench.until_all_committed();
      co_await bench.database.execute("analyze skerry_parked");
      for (int key = 0; key < 100; ++key) bench.publish("x", std::to_string(key), {.sequence = 1});
      co_await testing::eventually([&] { return bench.count("handled") == 200; });
    });
    EXPECT_EQ(bench.database.stats().retries, 0U);
    EXPECT_EQ(co_await bench.database.one<int>("select count(*) from skerry_parked"), 0);
  });
}

TEST_F(ConflictsOnPostgres, a_hot_row_has_none_at_read_committed) {
  run([](Bench& bench) -> Task<> {
    co_await bench.database.execute("create table hits as select 0 as n");
    bench.options.isolation = sql::Isolation::kReadCommitted;
    bench.on<StringValue>(
        [](StringValue, sql::Transaction& tx) -> Task<> { co_await tx.execute("update hits set n = n + 1"); });
    co_await handle_backlog(bench);
    EXPECT_EQ(bench.database.stats().retries, 0U);
    EXPECT_EQ(co_await bench.database.one<int>("select n from hits"), 200);
  });
}

}  // namespace skerry::events::conflict_test
