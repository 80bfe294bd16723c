// SPDX-License-Identifier: Apache-2.0
//
// MemoryBroker keeps the work queues of a service under test, and tells the test what has happened in them.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "skerry/queue/broker.h"

namespace skerry::queue::internal {

struct MemoryLanes;

/// Thread-safe.
class MemoryBroker final : public Broker {
 public:
  Task<> close() override { co_return; }
  std::unique_ptr<Storage> storage(const std::string& name, QueueOptions options) override;

  /// Returns nullopt if no queue has this name.
  std::optional<QueueOptions> options_of(const std::string& name);
  /// Return the bodies of all tasks that have arrived, and of those whose handler has succeeded.
  std::vector<std::string> pushed(const std::string& name);
  std::vector<std::string> handled(const std::string& name);
  Task<bool> is_outbox_empty(std::string name);
  /// Whether no task is in the outbox, due or running.
  Task<bool> is_idle(std::string name);
  /// The time until a queue that has a worker next has a task for it. Zero while one is not idle.
  Task<std::chrono::milliseconds> idle_time();

 private:
  MemoryLanes& lanes_named(const std::string& name);

  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<MemoryLanes>> queues_;
  std::map<std::string, QueueOptions> options_;
};

}  // namespace skerry::queue::internal
