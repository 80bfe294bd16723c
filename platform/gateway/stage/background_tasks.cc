// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/stage/background_tasks.h"

#include "skerry/async/finally.h"
#include "skerry/async/go.h"
#include "skerry/async/race.h"

namespace skerry::platform::gateway {

void BackgroundTasks::start(const char* name, Task<> work) {
  if (closed_.is_set()) return;
  go_named(name, &BackgroundTasks::supervise, shared_from_this(), running_.enter(), std::move(work));
}

Task<> BackgroundTasks::supervise(std::shared_ptr<BackgroundTasks> self, skerry::internal::Gate::Pass, Task<> work) {
  (void)co_await race(self->closed_.wait(), std::move(work)).result();
}

Task<> BackgroundTasks::run() {
  return finally([this]() -> Task<> { co_await closed_.wait(); }, [this] { return close(); });
}

Task<> BackgroundTasks::close() {
  closed_.set();
  co_await running_.close();
}

}  // namespace skerry::platform::gateway
