// SPDX-License-Identifier: Apache-2.0
//
// WorkQueues is an operator's access to the work queues (skerry/queue/queue.h) on one broker. It never creates a queue.
// Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/operations/dead_letter_admin.h"
#include "platform/operations/selection.h"
#include "skerry/base/json.h"
#include "skerry/queue/internal/untyped_queue.h"

namespace skerry::platform {

class BrokerSession;
template <class T>
class OnDemand;

struct QueueDepth {
  std::string name;
  /// Due, and not yet started.
  std::int64_t waiting = 0;
  /// RabbitMQ does not count the tasks that workers hold, so `running` is unset there and `delayed` is a lower bound.
  std::optional<std::int64_t> running = {};
  /// Pushed with a delay, or waiting for a retry.
  std::int64_t delayed = 0;
  std::int64_t failed = 0;
  std::int64_t workers = 0;
};
BOOST_DESCRIBE_STRUCT(QueueDepth, (), (name, waiting, running, delayed, failed, workers))

class WorkQueues {
 public:
  using Action = std::function<Task<>(queue::internal::UntypedQueue&)>;

  virtual ~WorkQueues() = default;

  /// "kafka" or "rabbitmq".
  virtual std::string_view system() const = 0;
  /// Sorted by name.
  virtual Task<std::vector<QueueDepth>> depths() = 0;
  /// Both fail with NOT_FOUND for an unknown queue.
  virtual Task<QueueDepth> depth(std::string name) = 0;
  /// Runs one action at a time. May skip it if the queue has no failed task.
  virtual Task<> with_failed_tasks(std::string name, Action action) = 0;
  virtual Task<> close() = 0;

  /// Adds the id of each task that it settles to `taken`, also if it fails later. NOT_FOUND for an unknown id.
  Task<> settle(Settlement settlement, std::string name, Selection selection, std::vector<std::string>& taken);
};

/// {"id", "attempts", "error", "trace_id", "data"}
boost::json::object dead_task_json(queue::DeadTask task);

/// Neither function connects. If `broker` is null, the result has a session of its own.
Result<std::shared_ptr<WorkQueues>> kafka_work_queues(std::shared_ptr<OnDemand<BrokerSession>> broker,
                                                      const skerry::kafka::ConnectionOptions& connection);
/// AMQP cannot list queues, so `list_names` supplies the candidates.
Result<std::shared_ptr<WorkQueues>> rabbitmq_work_queues(const std::string& url,
                                                         std::function<Task<std::vector<std::string>>()> list_names,
                                                         const std::string& client_name = "skerry-dashboard");

}  // namespace skerry::platform
