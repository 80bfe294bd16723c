// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/inspection.h"

#include <utility>

#include "skerry/async/diagnostics/panic_origin.h"
#include "skerry/async/runtime.h"

namespace skerry::internal {
namespace {

// Lives until the last worker has answered.
struct Inspection {
  struct Question : WorkItem {
    Worker* worker = nullptr;
    std::shared_ptr<Inspection> inspection;
  };
  std::vector<Question> questions;
  std::function<void(Inspected)> done;
  std::mutex mutex;
  Inspected found;
  std::size_t answers = 0;
};

void answer(WorkItem* item) {
  auto* question = static_cast<Inspection::Question*>(item);
  const std::shared_ptr<Inspection> inspection = std::move(question->inspection);
  {
    std::lock_guard lock(inspection->mutex);
    append_tasks(*question->worker, inspection->found.tasks);
    inspection->found.expects_events |= question->worker->expects_events();
    if (++inspection->answers < inspection->questions.size()) return;
  }
  inspection->done(std::move(inspection->found));
}

TaskInfo describe(const Fiber& fiber, const Worker& worker) {
  const auto now = worker.turn_time();
  TaskInfo task{.id = fiber.id(), .name = fiber.name(), .worker = worker.index(), .state = "ready"};
  task.age = now - fiber.since();
  task.in_state = now - fiber.stopped_running();
  task.spawned_at = fiber.spawned_at();
  if (const ScopeNode* scope = fiber.scope()) task.parent = scope->fiber().id();
  if (&fiber == worker.fiber()) {
    task.state = "running";
    return task;
  }
  task.awaiters = awaiters(fiber.frame());
  if (!fiber.is_waiting()) return task;
  task.state = fiber.wait()->what();
  task.waits_at = fiber.wait()->object();
  task.holder = fiber.wait()->holder();
  return task;
}

}  // namespace

void append_tasks(const Worker& worker, std::vector<TaskInfo>& tasks) {
  worker.for_each_fiber([&](const Fiber& fiber) { tasks.push_back(describe(fiber, worker)); });
}

void inspect(Runtime& runtime, std::function<void(Inspected)> done) {
  auto inspection = std::make_shared<Inspection>();
  inspection->done = std::move(done);
  inspection->questions.resize(runtime.all_worker_count());
  for (std::size_t i = 0; i < runtime.all_worker_count(); ++i) {
    Inspection::Question& question = inspection->questions[i];
    question.run = answer;
    question.worker = &runtime.worker(i);
    question.inspection = inspection;
  }
  for (Inspection::Question& question : inspection->questions) question.worker->post(question);
}

}  // namespace skerry::internal
