// SPDX-License-Identifier: Apache-2.0
//
// WaitGroup: waits until as many pieces of work have ended as were added. For children of one task prefer with_scope,
// which cannot forget one. Used across workers and threads.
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

  /// Any thread. Adds to the counter, which wakes all waiters when it becomes zero. Call it before what it counts is
  /// started. Panics and changes nothing when the counter would become negative.
  void add(std::int64_t delta);
  /// add(-1).
  void done() { add(-1); }
  /// `co_await group.wait()`: until the counter is zero; at once if it is. Waiters that the counter's zero woke go on
  /// although it is raised again before they run.
  GroupWait wait() { return GroupWait(*this); }

 private:
  bool try_take(std::size_t want) override;
  void grant() override;

  std::int64_t count_ = 0;
};

}  // namespace skerry
