// SPDX-License-Identifier: Apache-2.0
//
// The part of Queue<T> that does not depend on T.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/queue/broker.h"

namespace skerry::queue::internal {

struct Envelope;
class TaskOutbox;

/// The body outlives the returned task.
using UntypedHandler = std::function<Task<>(std::string_view body, Attempt attempt)>;

class UntypedQueue {
 public:
  /// If the broker is null or the name is invalid, every call fails.
  UntypedQueue(std::shared_ptr<Broker> broker, std::string name, const QueueOptions& options);
  ~UntypedQueue();

  const std::string& name() const { return name_; }
  Task<std::string> push(std::string body, const char* content_type, PushOptions options,
                         sql::Transaction* tx = nullptr);
  Task<> open();
  Task<> relay();
  Task<> work(UntypedHandler handler, WorkOptions options);
  Task<std::vector<DeadTask>> dead_tasks(std::size_t limit);
  /// Like dead_tasks(), without keeping the tasks in memory.
  Task<> visit_dead(std::size_t limit, std::function<void(DeadTask)> visit);
  Task<> remove_dead(std::string id, bool redrive);
  Task<std::size_t> redrive_all();
  Task<std::size_t> discard_all();
  /// Without ids, takes all dead tasks.
  Task<std::size_t> take_dead(std::optional<std::vector<std::string>> ids, bool redrive);
  /// Adds the id of each task that it takes, also if it fails later. Stops when `taken` has `limit` ids.
  Task<> take_dead_into(std::vector<std::string>& taken, std::optional<std::vector<std::string>> ids, bool redrive,
                        std::size_t limit = kMaxDeadTasks);

 private:
  Result<> check_outbox() const;
  /// Returns the id of the task, or of the one that holds its key.
  Task<std::string> store(Envelope task, std::chrono::milliseconds unique_timeout, sql::Transaction* tx);

  const std::shared_ptr<Broker> broker_;
  const std::string name_;
  const std::string span_name_;
  Result<> usable_;
  std::unique_ptr<Storage> storage_;
  /// Null without QueueOptions::renamed_from.
  std::unique_ptr<Storage> former_storage_;
  /// Null without a database.
  std::unique_ptr<TaskOutbox> outbox_;
  const std::size_t max_task_bytes_;
};

}  // namespace skerry::queue::internal
