// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/fiber.h"

#include <utility>

#include "skerry/async/context.h"
#include "skerry/async/internal/step_cost.h"
#include "skerry/async/internal/worker.h"
#include "skerry/base/check.h"

namespace skerry::internal {

Fiber::Fiber(Worker& home, ScopeNode* scope, SpawnLabel label)
    : Continuation(Delivery::kRoot), home_(&home), label_(label), scope_(scope) {
  StepItem::run = &Fiber::run_step;
  if (scope_ == nullptr) return;
  if (Worker::current() == home_ && home_->fiber_ != nullptr) cost_ = home_->fiber_->cost_;
  // Must be last: afterwards another worker may cancel the scope and poke this fiber.
  scope_->add(*this);
}

Fiber::Failure::~Failure() = default;

Fiber* Fiber::current() {
  const Worker* worker = Worker::current();
  return worker != nullptr ? worker->fiber() : nullptr;
}

void Fiber::wake() { home_->post(static_cast<StepItem&>(*this)); }

void Fiber::poke() {
  if (poke_pending_.exchange(true, std::memory_order_acq_rel)) return;
  references_.fetch_add(1, std::memory_order_relaxed);
  PokeItem::run = &Fiber::run_poke;
  home_->post(static_cast<PokeItem&>(*this));
}

void Fiber::drop_reference() {
  // The sole owner can skip the atomic decrement.
  if (references_.load(std::memory_order_acquire) == 1 || references_.fetch_sub(1, std::memory_order_acq_rel) == 1) {
    delete this;
  }
}

void Fiber::go_to_end_of_queue(PromiseBase* frame) {
  frame_ = frame;
  home_->make_ready(static_cast<StepItem&>(*this));
}

void Fiber::end_in_turn(PromiseBase* frame) {
  next_step_ = NextStep::kEndCancelled;
  go_to_end_of_queue(frame);
}

// A busy worker fires no timers and tells no children, so this does their work for the fibers between the cause and
// this one. Code that stops early must not look to the scopes around it as if it had finished.
bool Fiber::sees_cancellation() const {
  const Deadline now = deadline() != kNoDeadline ? steady_now() : Deadline::min();
  CancelState cause = CancelState::kLive;
  CancelNode* outermost_expired = nullptr;
  const Fiber* owner = this;
  for (CancelNode* node = cancel_top_;; node = node->outer_) {
    if (node == nullptr) {
      cause = owner->cancel_state_.load(std::memory_order_acquire);
      if (cause != CancelState::kLive || owner->scope_ == nullptr) break;
      node = owner->scope_;
      owner = &node->fiber_;
    }
    cause = node->state_.load(std::memory_order_acquire);
    if (node->deadline_ <= now) outermost_expired = node;
    if (cause != CancelState::kLive || node->link_ == CancelNode::Link::kShield) break;
  }
  if (cause == CancelState::kLive) {
    if (outermost_expired == nullptr) return false;
    outermost_expired->cancel(CancelState::kDeadlineExceeded);
    cause = outermost_expired->state();
    owner = &outermost_expired->fiber_;
  }
  // From the outside in, as a cancellation always spreads.
  while (owner != this) {
    auto* child = const_cast<Fiber*>(this);
    while (&child->scope_->fiber_ != owner) child = &child->scope_->fiber_;
    child->cancel(cause);
    owner = child;
  }
  return true;
}

void Fiber::cancel(CancelState cause) {
  CancelState expected = CancelState::kLive;
  if (cancel_state_.compare_exchange_strong(expected, cause, std::memory_order_acq_rel)) context_cancelled();
}

void Fiber::context_cancelled() {
  // When called from another worker, the poke notifies the children.
  if (Worker::current() == home_) tell_children();
  poke();
}

void Fiber::tell_children() {
  for (CancelNode* node = cancel_top_; node != nullptr; node = node->outer_) {
    if (!node->has_children_) continue;
    const CancelState state = node->state();
    if (state != CancelState::kLive) static_cast<ScopeNode*>(node)->cancel_children(state);
  }
}

void Fiber::run_step(WorkItem* item) { static_cast<Fiber*>(static_cast<StepItem*>(item))->resume(); }

void Fiber::run_poke(WorkItem* item) {
  auto* fiber = static_cast<Fiber*>(static_cast<PokeItem*>(item));
  // Clear the flag first, so a later cancellation pokes again. An exchange, unlike a store, synchronizes with a poke
  // that found this one pending, so that poke's cancellation is visible below.
  fiber->poke_pending_.exchange(false, std::memory_order_acq_rel);
  fiber->tell_children();
  fiber->cancel_wait();
  fiber->drop_reference();
}

void Fiber::cancel_wait() {
  if (!is_waiting() || !cancelled() || !wait_->cancel()) return;
  next_step_ = NextStep::kEndCancelled;
  home_->make_ready(static_cast<StepItem&>(*this));
}

void Fiber::time_steps(StepCost* cost) {
  const auto now = steady_now();
  if (cost_ != nullptr) cost_->add(now - home_->step_time_);
  home_->step_time_ = now;
  cost_ = cost;
}

void Fiber::resume() {
  home_->fiber_ = this;
  home_->budget_ = Worker::kOperationBudget;
  home_->count_step();
  if (cost_ != nullptr) [[unlikely]]
    home_->step_time_ = steady_now();
  std::coroutine_handle<> next;
  const NextStep step = std::exchange(next_step_, NextStep::kGoOn);
  if (step == NextStep::kBegin) {
    home_->add_live(*this);
    root_ = start();
    if (root_ != nullptr) next = root_->handle();
  } else {
    PromiseBase* frame = std::exchange(frame_, nullptr);
    wait_ = nullptr;
    next = step == NextStep::kEndCancelled ? end_cancelled(frame) : frame->handle();
  }
  for (; next; next = std::exchange(deferred_transfer, nullptr)) next.resume();
  after_step();
}

void Fiber::after_step() {
  if (cost_ != nullptr) [[unlikely]]
    time_steps(cost_);
  const bool ended = root_ == nullptr || root_->handle().done();
  if (!ended) {
    stopped_running_ = home_->turn_time_;
    home_->fiber_ = nullptr;
    return;
  }
  finished();
  // The scope must not be accessed after this.
  if (scope_ != nullptr) std::exchange(scope_, nullptr)->remove(*this);
  home_->fiber_ = nullptr;
  home_->remove_live(*this);
  drop_reference();
}

void Fiber::drop_child() noexcept { destroy_root(); }

void Fiber::deliver(Error&& error, bool) noexcept { failure_ = std::make_unique<Failure>(std::move(error), nullptr); }

}  // namespace skerry::internal
