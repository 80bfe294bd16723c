// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/scope.h"

#include <mutex>

namespace skerry::internal {

void ScopeState::fail_with(std::optional<Error> error, std::exception_ptr panic) {
  {
    std::lock_guard guard(lock());
    // A panic indicates a bug, so an earlier error must not mask it.
    if (failed_ && (!panic || panic_)) return;
    failed_ = true;
    // Runs on the failed task's worker, which may differ from the scope's.
    if (panic) panic_origin_ = Worker::current()->panic_origin;
    panic_ = std::move(panic);
    error_ = std::move(error);
  }
  cancel(CancelState::kCancelled);
}

void ScopeState::rethrow_panic() {
  if (!panic_) return;
  Worker::current()->panic_origin = std::move(panic_origin_);
  std::rethrow_exception(panic_);
}

bool ScopeState::Join::suspend(PromiseBase* frame) noexcept {
  std::lock_guard guard(state_.lock());
  if (!state_.await_children()) return false;
  state_.fiber().begin_wait(this, frame);
  return true;
}

// Waits until the last child has released the lock.
void ScopeState::Join::await_resume() noexcept { std::lock_guard guard(state_.lock()); }

}  // namespace skerry::internal
