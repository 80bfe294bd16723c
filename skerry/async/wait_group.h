// SPDX-License-Identifier: Apache-2.0
//
// WaitGroup waits until a counter of outstanding work reaches zero. It is thread-safe. For the children of one task,
// prefer with_scope, which cannot miscount.
#pragma once

#include <cstddef>
#include <cstdint>

#include "skerry/async/internal/wait_queue.h"

namespace skerry {

/// Must outlive its waiters. May be used again once the counter is zero.
class WaitGroup final : internal::WaitQueue {
 public:
  class [[nodiscard]] GroupWait final : public internal::QueuedWait {
   public:
    explicit GroupWait(WaitGroup& group) : QueuedWait("wait group", group) {}
  };

  /// Adds to the counter and wakes all waiters if it reaches zero. Call it before starting the work. Panics, leaving
  /// the counter unchanged, if it would become negative. Thread-safe.
  void add(std::int64_t delta);
  /// Equivalent to add(-1).
  void done() { add(-1); }
  /// `co_await group.wait()` waits until the counter is zero. A woken waiter continues even if the counter is raised
  /// again before it runs.
  GroupWait wait() { return GroupWait(*this); }

 private:
  bool try_take(std::size_t want) override;
  void grant() override;

  std::int64_t count_ = 0;
};

}  // namespace skerry
