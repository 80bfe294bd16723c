// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/internal/memory_broker.h"

#include <algorithm>

#include "skerry/queue/outbox/task_outbox.h"
#include "skerry/queue/storage/memory_storage.h"

namespace skerry::queue::internal {
namespace {

std::optional<std::uint64_t> changes_if_idle(MemoryLanes& lanes) {
  const std::lock_guard lock(lanes.mutex);
  if (lanes.leased > 0) return std::nullopt;
  const Time now = current_time();
  for (const Lane lane : kConsumedLanes) {
    for (const MemoryLanes::Stored& stored : lanes.waiting[lane.suffix]) {
      // A clock that was moved by exactly the delay is still short of the rounded due time.
      if (stored.task.due <= due_after(now, {})) return std::nullopt;
    }
  }
  return lanes.changes;
}

}  // namespace

MemoryLanes& MemoryBroker::lanes_named(const std::string& name) {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<MemoryLanes>& lanes = queues_[name];
  if (!lanes) lanes = std::make_shared<MemoryLanes>();
  return *lanes;
}

std::unique_ptr<Storage> MemoryBroker::storage(const std::string& name, QueueOptions options) {
  MemoryLanes& lanes = lanes_named(name);
  const std::lock_guard lock(mutex_);
  if (options_[name].database == nullptr) options_[name] = options;
  return make_memory_storage(name, lanes);
}

std::optional<QueueOptions> MemoryBroker::options_of(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto found = options_.find(name);
  return found == options_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<std::string> MemoryBroker::pushed(const std::string& name) {
  MemoryLanes& lanes = lanes_named(name);
  const std::lock_guard lock(lanes.mutex);
  return lanes.pushed;
}

std::vector<std::string> MemoryBroker::handled(const std::string& name) {
  MemoryLanes& lanes = lanes_named(name);
  const std::lock_guard lock(lanes.mutex);
  return lanes.handled;
}

Task<bool> MemoryBroker::is_outbox_empty(std::string name) {
  const QueueOptions options = options_of(name).value_or(QueueOptions());
  if (options.database == nullptr) co_return true;
  TaskOutbox outbox(std::move(name), options);
  const TaskOutbox::Backlog backlog = co_await outbox.measure();
  co_return backlog.tasks == 0;
}

// Tasks pass from the outbox to the lanes, and their handlers may push, so the lanes must rest during the query.
Task<bool> MemoryBroker::is_idle(std::string name) {
  MemoryLanes& lanes = lanes_named(name);
  const std::optional<std::uint64_t> before = changes_if_idle(lanes);
  if (!before) co_return false;
  const bool is_empty = co_await is_outbox_empty(std::move(name));
  co_return is_empty&& changes_if_idle(lanes) == before;
}

Task<std::chrono::milliseconds> MemoryBroker::idle_time() {
  std::map<std::string, std::uint64_t> changes;
  Time due = Time::max();
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [name, lanes] : queues_) {
      const std::lock_guard lanes_lock(lanes->mutex);
      if (lanes->subscribers.empty()) continue;
      changes[name] = lanes->changes;
      for (const Lane lane : kConsumedLanes) {
        for (const MemoryLanes::Stored& stored : lanes->waiting[lane.suffix]) due = std::min(due, stored.task.due);
      }
    }
  }
  constexpr std::chrono::milliseconds kBusy{0};
  for (const auto& queue : changes) {
    const bool is_empty = co_await is_outbox_empty(queue.first);
    if (!is_empty) co_return kBusy;
  }
  // A handler may have pushed to another queue meanwhile.
  for (const auto& [name, before] : changes) {
    if (changes_if_idle(lanes_named(name)) != before) co_return kBusy;
  }
  co_return std::max(due - current_time(), kBusy);
}

}  // namespace skerry::queue::internal
