// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/context.h"

#include <algorithm>
#include <utility>

#include "skerry/async/internal/running_task.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"

namespace skerry {

Context Context::capture() {
  Context context;
  if (const internal::Fiber* fiber = internal::Fiber::current()) {
    context.values_ = fiber->values.share();
    context.deadline_ = fiber->deadline();
  }
  return context;
}

std::optional<std::chrono::nanoseconds> time_left() {
  const internal::Fiber* fiber = internal::Fiber::current();
  const auto callers = internal::blocking_call_of_thread.callers;
  if (fiber == nullptr && !callers.empty()) fiber = std::ranges::max(callers, {}, &internal::Fiber::deadline);
  if (fiber == nullptr || fiber->deadline() == internal::kNoDeadline) return std::nullopt;
  return fiber->deadline() - steady_now();
}

bool is_cancelled() {
  if (const internal::Fiber* fiber = internal::Fiber::current()) return fiber->sees_cancellation();
  const auto callers = internal::blocking_call_of_thread.callers;
  return !callers.empty() && std::ranges::all_of(callers, &internal::Fiber::sees_cancellation);
}

namespace internal {

std::coroutine_handle<> end_cancelled(PromiseBase* promise) noexcept {
  const bool deadline = Fiber::current()->cancel_state() == CancelState::kDeadlineExceeded;
  return end_with_error(promise,
                        deadline ? Error::deadline_exceeded("deadline exceeded") : Error::cancelled("cancelled"), true);
}

CancelGuard::CancelGuard(Link link, Deadline deadline) : CancelNode(*Fiber::current(), link, deadline) {
  // A deadline later than the enclosing one needs no timer: the enclosing deadline also cancels this node.
  const bool own = link == Link::kShield || deadline < outer_deadline();
  if (!own || deadline == kNoDeadline) return;
  if (deadline <= steady_now()) {
    cancel(CancelState::kDeadlineExceeded);
    return;
  }
  timer_.guard = this;
  timer_.expired = [](TimerNode* timer) { static_cast<Timer*>(timer)->guard->cancel(CancelState::kDeadlineExceeded); };
  fiber().home()->schedule(timer_, deadline);
}

CancelGuard::~CancelGuard() { leave(); }

void CancelGuard::leave() {
  fiber().home()->cancel(timer_);
  CancelNode::leave();
}

}  // namespace internal
}  // namespace skerry
