// SPDX-License-Identifier: Apache-2.0
//
// TaskRelay moves tasks from the outbox to the broker. It removes a row after the broker has confirmed the task, so a
// crash can duplicate a task but cannot lose it.
#pragma once

#include <set>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/queue/outbox/task_outbox.h"
#include "skerry/queue/storage/storage.h"

namespace skerry::queue::internal {

/// All its coroutines run on one worker thread.
class TaskRelay {
 public:
  TaskRelay(TaskOutbox& outbox, Storage& storage) : outbox_(outbox), storage_(storage) {}
  /// Once cancelled, it takes up to kHandBackTimeout to send what is left.
  Task<> run();

 private:
  using Batch = std::vector<TaskOutbox::Claimed>;
  /// Several, so that a task on which the broker hangs does not hold up the later ones.
  static constexpr std::size_t kMaxBatches = 4;

  Task<> limit_stopping();
  Task<> maintain();
  Task<> claim_batches(Scope& scope);
  Task<Batch> claim();
  Task<> relay_batch(Batch batch);
  /// Replaces the task of each row that fails with the error.
  Task<> send(Batch& batch);
  Task<> keep_claimed(Batch& batch);
  Task<> settle(Batch& batch);
  void warn_of_database(const Error& error) const;

  TaskOutbox& outbox_;
  Storage& storage_;
  Semaphore batches_{kMaxBatches};
  /// The positions of the rows in those batches.
  std::set<std::int64_t> sending_;
  Event stopping_;
};

}  // namespace skerry::queue::internal
