// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/cancel.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "skerry/async/internal/fiber.h"
#include "skerry/async/internal/worker.h"
#include "skerry/base/check.h"

namespace skerry::internal {

CancelNode::CancelNode(Fiber& fiber, Link link, Deadline deadline)
    : fiber_(fiber),
      outer_(fiber.cancel_top_),
      deadline_(link == Link::kShield ? deadline : std::min(fiber.deadline(), deadline)),
      link_(link) {
  fiber.cancel_top_ = this;
}

void CancelNode::leave() {
  if (!std::exchange(left_, true)) fiber_.cancel_top_ = outer_;
}

CancelState CancelNode::state() const {
  for (const CancelNode* node = this;; node = node->outer_) {
    const CancelState state = node->state_.load(std::memory_order_acquire);
    if (state != CancelState::kLive || node->link_ == Link::kShield) return state;
    if (node->outer_ == nullptr) return node->fiber_.cancel_state_.load(std::memory_order_acquire);
  }
}

Deadline CancelNode::outer_deadline() const {
  if (outer_ != nullptr) return outer_->deadline_;
  return fiber_.scope_ != nullptr ? fiber_.scope_->deadline() : kNoDeadline;
}

void CancelNode::cancel(CancelState cause) {
  if (state() != CancelState::kLive) return;
  CancelState expected = CancelState::kLive;
  if (state_.compare_exchange_strong(expected, cause, std::memory_order_acq_rel)) fiber_.context_cancelled();
}

ScopeNode::~ScopeNode() {
  SKERRY_CHECK(near_.load(std::memory_order_relaxed) == nullptr && far_.load(std::memory_order_relaxed) == nullptr,
               "scope destroyed while its children are still running");
}

void ScopeNode::add(Fiber& child) {
  if (child.home() != fiber().home() || Worker::current() != child.home()) [[unlikely]]
    return add_far(child);
  link(child, near_);
}

void ScopeNode::add_far(Fiber& child) {
  child.far_child_ = true;
  std::lock_guard lock(lock_);
  link(child, far_);
}

void ScopeNode::link(Fiber& child, std::atomic<Fiber*>& first) {
  // Cancellation first marks the scope, then notifies the children in the lists.
  child.cancel_state_.store(state(), std::memory_order_relaxed);
  Fiber* next = first.load(std::memory_order_relaxed);
  if (next != nullptr) next->sibling_link_ = &child.next_sibling_;
  child.next_sibling_.store(next, std::memory_order_relaxed);
  child.sibling_link_ = &first;
  first.store(&child, std::memory_order_relaxed);
}

void ScopeNode::unlink(Fiber& child) {
  Fiber* next = child.next_sibling_.load(std::memory_order_relaxed);
  if (next != nullptr) next->sibling_link_ = child.sibling_link_;
  child.sibling_link_->store(next, std::memory_order_relaxed);
}

// The last child wakes the joiner. The lock decides which of the two lists empties last: the second thread to acquire
// it sees that the other list is empty.
void ScopeNode::remove(Fiber& child) {
  if (child.far_child_) [[unlikely]]
    return remove_far(child);
  unlink(child);
  if (near_.load(std::memory_order_relaxed) == nullptr && joined_) remove_last_near();
}

void ScopeNode::remove_last_near() {
  std::lock_guard lock(lock_);
  wake_joiner();
}

void ScopeNode::remove_far(Fiber& child) {
  std::lock_guard lock(lock_);
  unlink(child);
  if (joined_) wake_joiner();
}

void ScopeNode::wake_joiner() {
  if (near_.load(std::memory_order_relaxed) != nullptr || far_.load(std::memory_order_relaxed) != nullptr) return;
  if (fiber().try_claim()) fiber().wake();
}

bool ScopeNode::await_children() {
  joined_ = near_.load(std::memory_order_relaxed) != nullptr || far_.load(std::memory_order_relaxed) != nullptr;
  return joined_;
}

void ScopeNode::cancel_list(const std::atomic<Fiber*>& first, CancelState cause) {
  Fiber* child = first.load(std::memory_order_relaxed);
  for (; child != nullptr; child = child->next_sibling_.load(std::memory_order_relaxed)) child->cancel(cause);
}

void ScopeNode::cancel_children(CancelState cause) {
  if (std::exchange(children_cancelled_, true)) return;
  cancel_list(near_, cause);
  std::lock_guard lock(lock_);
  cancel_list(far_, cause);
}

}  // namespace skerry::internal
