// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/stage/background_tasks.h"

#include "skerry/async/finally.h"
#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/base/defer.h"

namespace skerry::platform::gateway {

void BackgroundTasks::start(const char* name, Task<> work) {
  if (closed_.is_set()) return;
  running_.add(1);
  go_named(name, &BackgroundTasks::supervise, shared_from_this(), std::move(work));
}

Task<> BackgroundTasks::supervise(std::shared_ptr<BackgroundTasks> self, Task<> work) {
  // Also after a panic, which would otherwise block the shutdown.
  const Defer done([&] { self->running_.done(); });
  (void)co_await race(self->closed_.wait(), std::move(work)).result();
}

Task<> BackgroundTasks::run() {
  return finally([this]() -> Task<> { co_await closed_.wait(); }, [this] { return close(); });
}

Task<> BackgroundTasks::close() {
  closed_.set();
  co_await running_.wait();
}

}  // namespace skerry::platform::gateway
