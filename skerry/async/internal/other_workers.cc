// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/other_workers.h"

#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/base/defer.h"

namespace skerry::internal {
namespace {

Task<> work_and_tell(Task<> work, Event* ended) {
  const Defer tell([ended] { ended->set(); });
  co_await std::move(work);
}

}  // namespace

Task<> run_on(Worker* worker, std::function<Task<>()> make) {
  if (worker == Worker::current()) co_return co_await make();
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go_on(*worker, std::ref(make));
    co_return;
  });
}

Worker& worker_for_upkeep() {
  Worker* control = Runtime::current().control_worker();
  return control != nullptr ? *control : *Worker::current();
}

Task<> with_upkeep(Task<> work, std::function<Task<>()> upkeep) {
  Event ended;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go_on(worker_for_upkeep(),
                [&] { return shielded(std::chrono::nanoseconds::max(), race(upkeep(), ended.wait())); });
    co_await work_and_tell(std::move(work), &ended);
  });
}

}  // namespace skerry::internal
