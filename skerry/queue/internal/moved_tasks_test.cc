// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/internal/moved_tasks.h"

#include <gtest/gtest.h>

namespace skerry::queue::internal {
namespace {

// The records 1, 4, 5 and 8 become 6, 7, 8 and 9.
kafka::internal::MovedOffsets compacted_tasks() {
  kafka::internal::MovedPartition partition(0, 10);
  for (const std::int64_t offset : {1, 4, 5, 8}) partition.add(offset);
  return {{{{"tasks", 0}, partition}}};
}

TEST(MovedTasks, the_same_tasks_are_unfinished_after_the_move) {
  // 1, 2 and 5 are unfinished, and 8 is the next.
  kafka::PartitionOffset commit{{"tasks", 0}, 1, "skerry-queue-1 1 3 3"};
  EXPECT_TRUE(move_progress(compacted_tasks(), commit));
  EXPECT_EQ(commit, (kafka::PartitionOffset{{"tasks", 0}, 6, "skerry-queue-1 2 1"}));
  // 4 and 5 are finished.
  commit = {{"tasks", 0}, 1, "skerry-queue-1 5"};
  EXPECT_TRUE(move_progress(compacted_tasks(), commit));
  EXPECT_EQ(commit, (kafka::PartitionOffset{{"tasks", 0}, 6, "skerry-queue-1 3"}));
  commit = {{"tasks", 0}, 1, "other"};
  EXPECT_FALSE(move_progress(compacted_tasks(), commit));
  EXPECT_EQ(commit.offset, 1);
}

TEST(MovedTasks, a_removal_follows_its_dead_task) {
  kafka::Record record{.topic = "tasks", .partition = 0, .key = "4"};
  move_removal(compacted_tasks(), record);
  EXPECT_EQ(record.key, "4");
  record.headers.push_back({"skerry-removal", "true"});
  move_removal(compacted_tasks(), record);
  EXPECT_EQ(record.key, "7");
}

}  // namespace
}  // namespace skerry::queue::internal
