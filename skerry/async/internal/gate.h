// SPDX-License-Identifier: Apache-2.0
//
// A Gate lets a stop wait for tasks that no scope owns. Each task holds a pass, so it cannot be miscounted, whether it
// ends, panics or never starts.
#pragma once

#include <atomic>
#include <memory>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/base/defer.h"

namespace skerry::internal {

/// Thread-safe. Passes may outlive it.
class Gate {
 public:
  /// A copy is a further pass.
  using Pass = std::shared_ptr<const void>;

  /// Null once close() has been called and the last pass is gone. Until then, running work may still start more.
  Pass enter() const { return passes_.lock(); }

  /// Returns when no pass is left. It may be called again, such as after a timeout.
  Task<> close() {
    if (!is_closed_.exchange(true)) own_.reset();
    return wait_for(emptied_);
  }

 private:
  static Task<> wait_for(std::shared_ptr<Event> event) { co_await event->wait(); }

  const std::shared_ptr<Event> emptied_ = std::make_shared<Event>();
  Pass own_{emptied_.get(), [emptied = emptied_](const void*) { emptied->set(); }};
  const std::weak_ptr<const void> passes_ = own_;
  std::atomic<bool> is_closed_ = false;
};

/// Beside shielded work, turns a cancellation into a request to stop. Also ends if someone else sets the event.
inline Task<> set_on_cancellation(Event* stopping) {
  const Defer stop([stopping] { stopping->set(); });
  co_await stopping->wait();
}

}  // namespace skerry::internal
