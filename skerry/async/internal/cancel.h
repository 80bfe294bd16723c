// SPDX-License-Identifier: Apache-2.0
//
// Cancellation contexts. Each fiber has a stack of them: its own, plus one for each enclosing with_timeout, with_scope
// and shielded. A scope's context also has children: the fibers started in it.
//
// Invariants:
//  1. A context is cancelled if it, or an enclosing one up to the nearest shield, is marked. Any thread may mark it;
//     children are notified on the scope's worker.
//  2. A fiber remains a child of its scope until all its state is destroyed, and does not touch the scope afterwards.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "skerry/async/internal/short_lock.h"
#include "skerry/base/clock.h"

namespace skerry::internal {

class Fiber;

enum class CancelState : std::uint8_t { kLive, kCancelled, kDeadlineExceeded };

using Deadline = std::chrono::steady_clock::time_point;
inline constexpr Deadline kNoDeadline = Deadline::max();

/// The deadline `limit` from now; kNoDeadline when that is further away than a clock can tell.
inline Deadline deadline_after(std::chrono::nanoseconds limit) {
  const Deadline now = steady_now();
  return limit > kNoDeadline - now ? kNoDeadline : now + limit;
}

/// A context inside the fiber's own. It is the fiber's innermost one from its construction until `leave`, and lives in
/// a frame of the fiber.
class CancelNode {
 public:
  enum class Link : std::uint8_t { kInherit, kShield };
  /// The effective deadline is the earlier one, unless the link is a shield.
  CancelNode(Fiber& fiber, Link link, Deadline deadline);
  ~CancelNode() { leave(); }
  CancelNode(const CancelNode&) = delete;
  CancelNode& operator=(const CancelNode&) = delete;

  /// Any thread.
  CancelState state() const;
  Deadline deadline() const { return deadline_; }
  /// Any thread; idempotent, the first cause stays. Does not wait for anything to end.
  void cancel(CancelState cause);
  /// The context around this one is the innermost again.
  void leave();

  Fiber& fiber() const { return fiber_; }

 protected:
  /// Of the context around this one.
  Deadline outer_deadline() const;

 private:
  friend class Fiber;
  Fiber& fiber_;
  CancelNode* const outer_;
  const Deadline deadline_;
  std::atomic<CancelState> state_{CancelState::kLive};
  const Link link_;
  bool left_ = false;

 protected:
  /// True for a ScopeNode.
  bool has_children_ = false;
};

/// The context of a scope. Its children are in two lists: those that were started on its worker to run there are linked
/// and unlinked by that worker alone and need no lock.
class ScopeNode : public CancelNode {
 public:
  explicit ScopeNode(Fiber& fiber) : CancelNode(fiber, Link::kInherit, kNoDeadline) { has_children_ = true; }
  ~ScopeNode();

  /// On the thread that makes the child.
  void add(Fiber& child);
  /// On the child's worker. The scope may be gone right after it.
  void remove(Fiber& child);
  /// Tells the children that the scope is cancelled, once. On its worker.
  void cancel_children(CancelState cause);

 protected:
  /// True while there are children: the last one wakes the scope's fiber, which must have begun to wait. Under the
  /// lock.
  bool await_children();
  ShortLock& lock() { return lock_; }

 private:
  void link(Fiber& child, std::atomic<Fiber*>& first);
  static void unlink(Fiber& child);
  static void cancel_list(const std::atomic<Fiber*>& first, CancelState cause);
  void add_far(Fiber& child);
  void remove_far(Fiber& child);
  void remove_last_near();
  void wake_joiner();

  std::atomic<Fiber*> near_{nullptr};
  std::atomic<Fiber*> far_{nullptr};
  // Guards far_ and what it links, and joined_.
  ShortLock lock_;
  bool joined_ = false;
  bool children_cancelled_ = false;
};

}  // namespace skerry::internal
