// SPDX-License-Identifier: Apache-2.0
//
// BackgroundTasks runs work that outlives its request, such as a mirrored copy or a cache refresh. The work is
// cancelled when a reload drops the component or the gateway stops, and Gateway::stop() waits until it has ended.
// Thread-safe.
#pragma once

#include <memory>

#include "platform/gateway/stage/component.h"
#include "skerry/async/internal/gate.h"
#include "skerry/async/sync.h"

namespace skerry::platform::gateway {

class BackgroundTasks : public Component, public std::enable_shared_from_this<BackgroundTasks> {
 public:
  /// Runs `work` on this worker and ignores its outcome. `name` must be a literal. The caller limits the number of
  /// tasks.
  void start(const char* name, Task<> work);
  Task<> run() override;

 private:
  static Task<> supervise(std::shared_ptr<BackgroundTasks> self, skerry::internal::Gate::Pass pass, Task<> work);
  Task<> close();

  skerry::internal::Gate running_;
  Event closed_;
};

}  // namespace skerry::platform::gateway
