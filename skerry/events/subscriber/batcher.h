// SPDX-License-Identifier: Apache-2.0
//
// Batcher gathers the events of one handler that takes a batch. One batch runs at a time, in the task of its first
// event, and the next takes whatever has arrived meanwhile. So no event waits for a timer.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/events/subscriber/handling.h"

namespace skerry::events::internal {

/// Thread-safe.
class Batcher {
 public:
  /// Like Handling::run within its handler_limit. After a batch has failed, each of its events runs alone, so that the
  /// failure is charged to the right one. A cancelled call returns only when no batch uses the event any more.
  Task<> run(Handling& handling);

 private:
  struct Member {
    Handling* handling = nullptr;
    bool is_handled = false;
    Event ended;
  };

  Task<> take_turn(std::shared_ptr<Member> member);
  Task<> leave(std::shared_ptr<Member> member);

  Mutex turn_;
  std::mutex mutex_;
  /// At most one for each running delivery.
  std::vector<std::shared_ptr<Member>> waiting_;
};

}  // namespace skerry::events::internal
