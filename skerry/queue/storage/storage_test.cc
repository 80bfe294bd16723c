// SPDX-License-Identifier: Apache-2.0
//
// The tests against brokers are in tests/conformance/amqp.
#include <gtest/gtest.h>

#include <random>

#include "skerry/queue/storage/envelope.h"
#include "skerry/queue/storage/lease_table.h"
#include "skerry/queue/storage/partition_progress.h"

namespace skerry::queue::internal {
namespace {

using namespace std::chrono_literals;
using Status = PartitionProgress::Status;

TEST(PartitionProgress, each_new_owner_repeats_exactly_the_unfinished_tasks) {
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): reproducible
  std::map<std::int64_t, Status> expected;
  PartitionProgress progress;
  for (int owner = 0; owner < 300; ++owner) {
    progress = PartitionProgress(progress.offset(), progress.metadata());
    for (std::int64_t offset = progress.offset(); random() % 40 != 0; ++offset) {
      Status& status = expected[offset];
      ASSERT_EQ(progress.start(offset), status) << offset;
      if (status == Status::kFinished) continue;
      status = random() % 3 == 0 ? Status::kInterrupted : Status::kFinished;
      if (status == Status::kFinished) progress.finish(offset);
    }
  }
  EXPECT_GT(progress.offset(), 1000);
}

TEST(PartitionProgress, the_most_running_tasks_fit_into_the_metadata_however_far_apart) {
  PartitionProgress progress;
  for (std::int64_t i = 0; i < kMaxConcurrency; ++i) progress.start(i * 1'000'000'000'000);
  EXPECT_LE(progress.metadata().size(), 4096U);
}

TEST(PartitionProgress, follows_retention_truncation_and_offsets_that_an_operator_set) {
  PartitionProgress progress(10, "skerry-queue-1 5 3");
  EXPECT_TRUE(progress.is_rewind(9));
  EXPECT_EQ(progress.start(12), Status::kFinished);
  EXPECT_EQ(progress.offset(), 15);
  EXPECT_TRUE(progress.is_rewind(12));
  EXPECT_EQ(PartitionProgress(10, "").start(10), Status::kNew);
}

TEST(PartitionProgress, only_unfinished_tasks_count_as_lost) {
  PartitionProgress progress(10, "skerry-queue-1 5 3");
  EXPECT_EQ(progress.skip_to(10), 0);
  EXPECT_EQ(progress.skip_to(14), 1);
  EXPECT_EQ(progress.offset(), 15);
  EXPECT_EQ(progress.skip_to(20), 3);
  EXPECT_EQ(progress.offset(), 20);
}

kafka::Record record_at(std::int64_t offset, std::int32_t partition = 0) {
  return {.topic = "jobs", .partition = partition, .offset = offset};
}

LeaseTable::Grant granted(LeaseTable& table, const kafka::Record& record) {
  const std::optional<LeaseTable::Grant> grant = table.lend(record);
  EXPECT_TRUE(grant) << record.offset;
  return grant.value_or(LeaseTable::Grant{});
}

TEST(LeaseTable, a_new_owner_spends_its_slots_only_on_unfinished_tasks) {
  LeaseTable table;
  table.add_lane("jobs", kNormalLane, 2);
  table.restore({{"jobs", 0}, 10, "skerry-queue-1 2"});
  EXPECT_TRUE(granted(table, record_at(10)).interrupted);
  EXPECT_FALSE(table.lend(record_at(11)));
  EXPECT_TRUE(table.has_slot("jobs"));
  EXPECT_FALSE(granted(table, record_at(12)).interrupted);
  EXPECT_FALSE(table.has_slot("jobs"));
}

TEST(LeaseTable, parked_records_get_the_free_slots_in_turn_until_a_drain) {
  LeaseTable table;
  table.add_lane("jobs", kIsolatedLane, 16);
  granted(table, record_at(0));
  table.park(record_at(0, 1));
  table.park(record_at(1));
  EXPECT_FALSE(table.unpark("jobs"));
  table.free_slot("jobs");
  EXPECT_EQ(table.unpark("jobs"), record_at(0, 1));
  table.drop_parked();
  EXPECT_FALSE(table.unpark("jobs"));
}

TEST(LeaseTable, a_truncated_log_or_a_lost_assignment_ends_the_leases) {
  LeaseTable table;
  table.add_lane("jobs", kNormalLane, 3);
  const LeaseTable::Grant truncated = granted(table, record_at(5));
  const LeaseTable::Grant elsewhere = granted(table, record_at(5, 1));
  EXPECT_FALSE(granted(table, record_at(5)).interrupted);
  EXPECT_TRUE(truncated.progress.expired());
  EXPECT_FALSE(elsewhere.progress.expired());
  table.expire_grants();
  EXPECT_TRUE(elsewhere.progress.expired());
  EXPECT_FALSE(table.has_slot("jobs"));
}

TEST(Lanes, a_delayed_task_arrives_on_time_with_its_priority) {
  for (const auto delay : {1ms, 100ms, 1'234ms, 999'999ms, 86'400'000ms}) {
    const Time start(1h);
    Time now = start;
    Envelope task{.priority = Priority::kHigh, .due = start + delay};
    Lane lane = route(task, now);
    for (int moves = 0; lane.is_delay(); lane = route(task, now)) {
      ASSERT_LT(++moves, 100);
      EXPECT_TRUE(task.held_until == now + lane.hold || lane == kConsumedLanes.back());
      now = task.held_until;
    }
    EXPECT_EQ((now - start).count(), delay.count());
    EXPECT_EQ(lane.suffix, ".high");
  }
}

}  // namespace
}  // namespace skerry::queue::internal
