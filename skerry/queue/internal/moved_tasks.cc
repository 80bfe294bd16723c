// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/internal/moved_tasks.h"

#include "skerry/base/internal/number.h"
#include "skerry/queue/outbox/task_outbox.h"
#include "skerry/queue/storage/kafka_storage.h"
#include "skerry/queue/storage/partition_progress.h"

namespace skerry::queue::internal {

Task<> create_task_tables(sql::Database& database) {
  TaskOutbox outbox({}, {.database = &database});
  co_await outbox.open();
}

bool move_progress(const kafka::internal::MovedOffsets& offsets, kafka::PartitionOffset& commit) {
  PartitionProgress before(commit.offset, commit.metadata);
  if (before.unfinished() == 0) return false;
  const auto found = offsets.partitions.find(commit.partition);
  if (found == offsets.partitions.end() || !found->second.has_gaps()) return true;
  const kafka::internal::MovedPartition& partition = found->second;
  PartitionProgress after;
  for (; before.unfinished() > 0; before.finish(before.offset())) {
    if (partition.has(before.offset())) after.start(partition.record(before.offset()));
  }
  if (const std::int64_t last = partition.position(before.next()) - 1; last >= after.next()) {
    after.start(last);
    after.finish(last);
  }
  commit.offset = after.offset();
  commit.metadata = after.metadata();
  return true;
}

void move_removal(const kafka::internal::MovedOffsets& offsets, kafka::Record& record) {
  if (record.header(kRemovalHeader) == nullptr) return;
  const auto offset = parse_number<std::int64_t>(record.key.value_or(""));
  if (offset) record.key = std::to_string(offsets.record(record.where(), *offset));
}

}  // namespace skerry::queue::internal
