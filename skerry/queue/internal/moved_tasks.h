// SPDX-License-Identifier: Apache-2.0
//
// What a tool needs to move work queues to other engines.
#pragma once

#include "skerry/kafka/internal/moved_offsets.h"
#include "skerry/sql/database.h"

namespace skerry::queue::internal {

/// Creates skerry_task_outbox and skerry_task_keys, as a service does.
Task<> create_task_tables(sql::Database& database);

/// Rewrites a commit that lists unfinished tasks. Returns false, and changes nothing, for any other.
bool move_progress(const kafka::internal::MovedOffsets& offsets, kafka::PartitionOffset& commit);
/// Rewrites the record that removes a dead task, and leaves any other alone.
void move_removal(const kafka::internal::MovedOffsets& offsets, kafka::Record& record);

}  // namespace skerry::queue::internal
