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

/// Returns the deadline `limit` from now, or kNoDeadline on overflow.
inline Deadline deadline_after(std::chrono::nanoseconds limit) {
  const Deadline now = steady_now();
  return limit > kNoDeadline - now ? kNoDeadline : now + limit;
}

/// A context nested in the fiber's own. It is the fiber's innermost context from construction until `leave`, and lives
/// in one of the fiber's frames.
class CancelNode {
 public:
  enum class Link : std::uint8_t { kInherit, kShield };
  /// The effective deadline is the earlier one, unless the link is a shield.
  CancelNode(Fiber& fiber, Link link, Deadline deadline);
  ~CancelNode() { leave(); }
  CancelNode(const CancelNode&) = delete;
  CancelNode& operator=(const CancelNode&) = delete;

  /// Thread-safe.
  CancelState state() const;
  Deadline deadline() const { return deadline_; }
  /// Thread-safe and idempotent; the first cause wins. Does not wait for completion.
  void cancel(CancelState cause);
  /// Restores the enclosing context.
  void leave();

  Fiber& fiber() const { return fiber_; }

 protected:
  /// The deadline of the enclosing context.
  Deadline outer_deadline() const;

 private:
  friend struct TaskLayout;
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

/// A scope's context. Children are kept in two lists: those spawned on the scope's worker to run there are linked and
/// unlinked only by that worker and need no lock.
class ScopeNode : public CancelNode {
 public:
  explicit ScopeNode(Fiber& fiber) : CancelNode(fiber, Link::kInherit, kNoDeadline) { has_children_ = true; }
  ~ScopeNode();

  /// Call on the thread that creates the child.
  void add(Fiber& child);
  /// Call on the child's worker. The scope may be destroyed immediately afterwards.
  void remove(Fiber& child);
  /// Propagates cancellation to the children, once. Call on the scope's worker.
  void cancel_children(CancelState cause);

 protected:
  /// Returns true if children remain; the last one wakes the scope's fiber, which must already be waiting. Requires the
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
  // Guards the far_ list and joined_.
  ShortLock lock_;
  bool joined_ = false;
  bool children_cancelled_ = false;
};

}  // namespace skerry::internal
