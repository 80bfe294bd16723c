// SPDX-License-Identifier: Apache-2.0
//
// QueueWorker runs the handler for a queue's tasks, and moves failed and delayed tasks between lanes. A move stores the
// copy before it removes the original, so a crash can duplicate a task but cannot lose it.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/async/wait_group.h"
#include "skerry/queue/internal/untyped_queue.h"
#include "skerry/queue/storage/storage.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::queue::internal {

/// All its coroutines run on one worker thread.
class QueueWorker {
 public:
  /// `outbox` is null for a queue without a database.
  QueueWorker(Storage& storage, TaskOutbox* outbox, UntypedHandler handler, WorkOptions options);
  /// Runs no tasks, and moves them all to `successor`.
  QueueWorker(Storage& storage, Storage& successor, WorkOptions options);
  Task<> run();

 private:
  Task<> run_until_stopped();
  /// Works until a stop, a rebalance or a lost connection, and then drains the leases.
  Task<> work_and_drain();
  Task<> handle(std::unique_ptr<Lease> lease);
  Task<> hold(Lease& lease);
  /// Returns false if draining kept the handler from starting.
  Task<bool> attempt(Lease& lease);
  Task<> call_handler(Envelope& task);
  Task<> retry_or_set_aside(Lease& lease, Error error);
  Task<> move_to(Lane lane, Lease& lease);
  /// Precedes the removal of the task, so that a crash cannot leave a key without its task.
  Task<> release_key(Lease& lease);

  Storage& storage_;
  /// Where moved tasks go.
  Storage* destination_ = &storage_;
  TaskOutbox* const outbox_;
  const UntypedHandler handler_;
  const WorkOptions options_;
  const std::string span_name_;
  const std::unique_ptr<Subscription> subscription_;

  Semaphore slots_;
  WaitGroup leases_;
  /// The moves in progress, by task id.
  std::multimap<std::string, std::shared_ptr<Event>> moves_;
  Event stopping_;
  Event draining_;
  Event drain_expired_;

  telemetry::Counter succeeded_;
  telemetry::Counter retried_;
  telemetry::Counter set_aside_;
  telemetry::Gauge running_;
  telemetry::Histogram duration_;
};

}  // namespace skerry::queue::internal
