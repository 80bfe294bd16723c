// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/wait_queue.h"

#include "skerry/async/context.h"
#include "skerry/async/internal/worker.h"

namespace skerry::internal {

bool QueuedWait::await_ready() noexcept {
  if (!Worker::current()->spend_budget()) return false;
  std::lock_guard lock(queue_.mutex_);
  return queue_.first_ == nullptr && queue_.try_take(want_);
}

// A wait that completes immediately still goes through the ready queue: grant() wakes it.
std::coroutine_handle<> QueuedWait::suspend(PromiseBase* frame) noexcept {
  Fiber* fiber = Fiber::current();
  if (fiber->cancelled()) return end_cancelled(frame);
  fiber_ = fiber;
  std::lock_guard lock(queue_.mutex_);
  fiber->begin_wait(this, frame);
  queue_.push(*this);
  entered();
  queue_.grant();
  return std::noop_coroutine();
}

void QueuedWait::await_resume() noexcept {
  if (fiber_ != nullptr) std::lock_guard lock(queue_.mutex_);
}

bool QueuedWait::cancel() noexcept {
  std::lock_guard lock(queue_.mutex_);
  if (!fiber_->try_claim()) return false;
  queue_.unlink(*this);
  // The next waiter may need less than this one did.
  queue_.grant();
  return true;
}

void WaitQueue::wake_first() {
  QueuedWait& wait = *first_;
  unlink(wait);
  if (wait.fiber_->try_claim()) wait.fiber_->wake();
}

void WaitQueue::push(QueuedWait& wait) {
  wait.previous_ = last_;
  (last_ != nullptr ? last_->next_ : first_) = &wait;
  last_ = &wait;
}

void WaitQueue::unlink(QueuedWait& wait) {
  (wait.previous_ != nullptr ? wait.previous_->next_ : first_) = wait.next_;
  (wait.next_ != nullptr ? wait.next_->previous_ : last_) = wait.previous_;
  wait.previous_ = wait.next_ = nullptr;
}

}  // namespace skerry::internal
