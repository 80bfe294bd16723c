// SPDX-License-Identifier: Apache-2.0
//
// The options and value types of work queues (skerry/queue/queue.h).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "skerry/resilience/backoff.h"

namespace skerry::sql {
class Database;
class Transaction;
}  // namespace skerry::sql

namespace skerry::queue {

/// The default of max_task_bytes. With its headers, it fits the default record size of Kafka.
inline constexpr std::size_t kMaxTaskBytes = 900'000;
/// The longest queue name, task id and unique key.
inline constexpr std::size_t kMaxNameBytes = 200;
/// The running tasks of a Kafka partition must fit into the metadata of its committed offset.
inline constexpr std::uint32_t kMaxConcurrency = 256;
inline constexpr std::chrono::days kMaxDelay{30};
/// How many dead tasks one call looks at, oldest first.
inline constexpr std::size_t kMaxDeadTasks = 100'000;

/// How the queue is created. All users of a queue must agree.
struct QueueOptions {
  /// RabbitMQ: replicated quorum queues, or classic queues.
  bool quorum = true;
  /// Kafka: the number of workers that can share the tasks.
  std::int32_t partitions = 4;
  /// Keeps the queue's outbox and unique keys. Needed to push in a transaction or with a key. Must outlive all calls.
  sql::Database* database = nullptr;
  /// While the outbox holds about this many tasks, pushes into it fail with RESOURCE_EXHAUSTED.
  std::int64_t max_outbox_tasks = 1'000'000;
  /// The largest encoded task, up to 8 MiB. On Kafka, first give all of the queue's topics a max.message.bytes that is
  /// 100 kB higher.
  std::size_t max_task_bytes = kMaxTaskBytes;
  /// The queue's earlier name. Its workers move the tasks that wait under that name here, and its relay takes over that
  /// name's outbox and unique keys. Dead tasks stay under the earlier name, and come here when they are redriven.
  std::string renamed_from = {};
};

enum class Priority : std::uint8_t { kNormal, kHigh };

struct PushOptions {
  /// The task does not start before this time has passed. At most kMaxDelay. It is measured by the machines' wall
  /// clocks, and needs no plugin in the broker.
  std::chrono::milliseconds delay{0};
  /// High-priority tasks overtake the backlog of normal ones. If both priorities have a backlog, they share the
  /// worker's slots.
  Priority priority = Priority::kNormal;
  /// Identifies the task in all its attempts; generated if empty. The queue does not deduplicate by id.
  std::string id = {};
  /// While a task with this key waits, runs or is retried, a push adds nothing and returns that task's id. UTF-8.
  /// Pushers and workers need the same QueueOptions::database, and on PostgreSQL the same schema. Put a version into
  /// the key if a change during the run needs another run. A redriven task has no key.
  std::string unique_key = {};
  /// The key is free this long after the task was due, even if the task has not ended. At most kMaxDelay.
  std::chrono::milliseconds unique_timeout = std::chrono::hours(24);
};

struct WorkOptions {
  /// How many tasks this worker handles at once, up to kMaxConcurrency.
  std::uint32_t concurrency = 16;
  /// A task is set aside after this many failed attempts.
  std::uint32_t max_attempts = 6;
  /// The delay between attempts. A longer retry_after() hint on the handler's error replaces it.
  BackoffPolicy backoff = {.first = std::chrono::seconds(1), .max = std::chrono::minutes(10), .factor = 4};
  /// An attempt is cancelled and counted as failed after this time. Keep it below half of RabbitMQ's consumer_timeout.
  std::chrono::milliseconds attempt_timeout = std::chrono::minutes(5);
  /// How long running handlers may continue when the worker stops or must give up its tasks. At most 30 minutes.
  /// Then their tasks go to the back of the queue, without using up an attempt. On Kafka, every worker gives up its
  /// tasks whenever one joins or leaves, and none starts a task until the running ones have ended.
  std::chrono::milliseconds drain_timeout = std::chrono::seconds(3);
  /// How long the worker holds a delayed task before it stores the task again. Keep it below RabbitMQ's
  /// consumer_timeout.
  std::chrono::milliseconds hold_timeout = std::chrono::seconds(1000);
  /// Until a task has waited this long after failures with UNAVAILABLE or for overload, such failures use up no
  /// attempts, so that the outage of a dependency sets no task aside. Zero counts them like other errors.
  std::chrono::milliseconds unavailable_timeout = std::chrono::hours(1);
};

struct Attempt {
  /// The task's id. Use it as an idempotency key.
  std::string id;
  /// Starts at 1.
  std::uint32_t number = 1;
};

/// A task that was set aside.
struct DeadTask {
  std::string id;
  /// The encoded task, which may be malformed; see Queue::decode.
  std::string body;
  std::uint32_t attempts = 0;
  /// The error of the last attempt.
  std::string error;
  /// "application/json" or "application/protobuf".
  std::string content_type = {};
  /// The W3C trace context of the push. Empty if there was none.
  std::string traceparent = {};
};

}  // namespace skerry::queue
