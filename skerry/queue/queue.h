// SPDX-License-Identifier: Apache-2.0
//
// Queue<T> hands tasks to workers in any process, through RabbitMQ, Kafka or the embedded broker
// (docs/build/queues.md). A task runs at least once, so its handler must tolerate duplicates. Failed tasks are retried
// and finally set aside.
//
//   co_await emails.push({.to = "buyer@example.com"});
//   co_await emails.work([](SendEmail email) { return send(std::move(email)); });
#pragma once

#include <concepts>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/base/json.h"
#include "skerry/queue/broker.h"
#include "skerry/queue/internal/task_fit.h"
#include "skerry/queue/internal/untyped_queue.h"
#include "skerry/queue/options.h"

namespace skerry::queue {

/// A thread-safe handle that is cheap to copy and must outlive the coroutines that it returns. T is a protobuf message,
/// or a described struct, which travels as JSON.
template <class T>
class Queue {
  static constexpr bool kIsProtobuf = requires(T task) { task.SerializeAsString(); };

 public:
  using Options = QueueOptions;
  using WorkOptions = queue::WorkOptions;

  /// A function that takes (T) or (T, Attempt) and returns Task<>.
  class Handler {
   public:
    template <class F>
      requires std::invocable<F&, T> || std::invocable<F&, T, Attempt>
    Handler(F function)
        : erased_(
              [call = std::move(function)](std::string_view body, [[maybe_unused]] Attempt attempt) mutable -> Task<> {
                T task = co_await Queue::decode(body);
                if constexpr (std::invocable<F&, T>) {
                  co_await call(std::move(task));
                } else {
                  co_await call(std::move(task), std::move(attempt));
                }
              }) {}

   private:
    friend class Queue;
    internal::UntypedHandler erased_;
  };

  /// The queue is created in the broker on first use. The name consists of letters, digits, '.', '_' and '-'.
  Queue(std::shared_ptr<Broker> broker, std::string name, const Options& options = {})
      : queue_(std::make_shared<internal::UntypedQueue>(std::move(broker), std::move(name), options)) {}

  const std::string& name() const { return queue_->name(); }

  /// Waits until the broker has stored the task, and returns the task's id. After UNAVAILABLE, RESOURCE_EXHAUSTED or
  /// cancellation, the task may still run. INVALID_ARGUMENT if it exceeds a limit in skerry/queue/options.h.
  /// A task with a unique key is stored in the outbox instead, in a transaction of its own.
  SKERRY_COPIES_ARGUMENTS Task<std::string> push(const T& task, PushOptions options = {}) const {
    return queue_->push(encode(task), kContentType, std::move(options));
  }
  /// Pushes the task if `tx`, a transaction of Options::database, commits. Does not wait for the broker.
  SKERRY_COPIES_ARGUMENTS Task<std::string> push(sql::Transaction& tx, const T& task, PushOptions options = {}) const {
    return queue_->push(encode(task), kContentType, std::move(options), &tx);
  }

  /// Creates the tables in Options::database. Await it before the first push in a transaction. Service does so.
  Task<> open() const { return queue_->open(); }
  /// Sends the tasks in the outbox to the broker until cancelled, and waits out outages. Any number of processes may
  /// run it. Service does so. The tasks that a crashed relay was sending wait for 15 s, and may arrive twice. A damaged
  /// row, or a task that the broker refuses, is logged and tried again with pauses of up to 30 s, while other tasks
  /// pass it.
  Task<> relay() const { return queue_->relay(); }

  /// Handles tasks on the calling worker thread until cancelled, and waits out broker outages. Fails if the options are
  /// invalid, or if the broker rejects the credentials, the permissions or the queue's settings. The handlers share
  /// that thread, so give computations to a pool. A task that cannot be moved to a delay or dead queue, as for lack of
  /// permission, keeps its slot and logs warnings until it can. Each attempt has the span "process QUEUE", which
  /// continues the trace and baggage of "send QUEUE".
  Task<> work(Handler handler, WorkOptions options = {}) const {
    return queue_->work(std::move(handler.erased_), options);
  }

  /// Returns the oldest tasks that were set aside. Each call on dead tasks scans up to kMaxDeadTasks of them. On
  /// RabbitMQ, other processes cannot see the tasks meanwhile, and their order may change. On Kafka, each call reads
  /// the whole topic, in which a redriven or discarded task stays until no older dead task is left.
  Task<std::vector<DeadTask>> dead_tasks(std::size_t limit = 100) const { return queue_->dead_tasks(limit); }
  /// Returns the dead task with this id to the queue, with a fresh count of attempts. Errors: NOT_FOUND.
  Task<> redrive(std::string id) const { return queue_->remove_dead(std::move(id), /*redrive=*/true); }
  /// Redrives all dead tasks and returns their number.
  Task<std::size_t> redrive_all() const { return queue_->redrive_all(); }
  /// Deletes the dead task with this id. Errors: NOT_FOUND.
  Task<> discard(std::string id) const { return queue_->remove_dead(std::move(id), /*redrive=*/false); }
  /// Like redrive() and discard(), with one scan for all ids. They skip unknown ids and return the number of tasks.
  /// They also take the copies of a task that a crash can leave.
  Task<std::size_t> redrive_many(std::vector<std::string> ids) const {
    return queue_->take_dead(std::move(ids), /*redrive=*/true);
  }
  Task<std::size_t> discard_many(std::vector<std::string> ids) const {
    return queue_->take_dead(std::move(ids), /*redrive=*/false);
  }

  /// Decodes DeadTask::body. Errors: INVALID_ARGUMENT, also if it has fields and T knows none of them. A worker sets
  /// such a task aside, so update the workers before you push tasks that have only new fields.
  static Result<T> decode(std::string_view body) {
    if constexpr (kIsProtobuf) {
      T task;
      if (!task.ParseFromArray(body.data(), static_cast<int>(body.size()))) {
        return fail(Error::invalid_argument("the task is not a valid {}", task.GetTypeName()));
      }
      if (Result<> fits = internal::check_message_fits(task); !fits) return fail(std::move(fits));
      return task;
    } else {
      if (Result<> fits = internal::check_struct_fits<T>(body); !fits) return fail(std::move(fits));
      return parse_json<T>(body, {.require_members = false});
    }
  }

 private:
  static constexpr const char* kContentType = kIsProtobuf ? "application/protobuf" : "application/json";

  static std::string encode(const T& task) {
    if constexpr (kIsProtobuf) {
      return task.SerializeAsString();
    } else {
      const skerry::internal::JsonPurpose purpose(skerry::internal::JsonPurpose::kStorage);
      return skerry::to_json(task);
    }
  }

  std::shared_ptr<internal::UntypedQueue> queue_;
};

}  // namespace skerry::queue
