// SPDX-License-Identifier: Apache-2.0
//
// Work queues in memory, for tests: a lane is a list. A delayed task stays in its list until the wall clock says that
// it is due, so it notices a clock that a test has moved.
#pragma once

#include <list>
#include <map>
#include <mutex>
#include <set>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/queue/storage/storage.h"

namespace skerry::queue::internal {

/// What the handles of one queue share. `mutex` guards all members but `sweeping`.
struct MemoryLanes {
  struct Stored {
    Envelope task;
    bool interrupted = false;
  };

  std::mutex mutex;
  /// By the suffix of the lane.
  std::map<std::string_view, std::list<Stored>> waiting;
  std::size_t leased = 0;
  std::uint64_t changes = 0;
  /// Each is set after every change.
  std::set<Event*> subscribers;
  /// The bodies of all tasks that were added, and of those whose handler has succeeded.
  std::vector<std::string> pushed, handled;
  Mutex sweeping;
};

/// `lanes` must outlive the result.
std::unique_ptr<Storage> make_memory_storage(const std::string& name, MemoryLanes& lanes);

}  // namespace skerry::queue::internal
