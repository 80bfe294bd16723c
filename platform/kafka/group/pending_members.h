// SPDX-License-Identifier: Apache-2.0
//
// PendingMembers holds member ids that were issued but not yet used to join (KIP-394). An id stays valid for the
// session timeout of the request that obtained it. A rebalance waits less long for the id's owner, because clients
// retry and abandon their first id.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "platform/kafka/group/group_effects.h"

namespace skerry::platform::kafka {

class PendingMembers {
 public:
  bool empty() const { return pending_.empty(); }
  std::size_t size() const { return pending_.size(); }

  /// Adds the id, first evicting the oldest if there are already `max`.
  void add(std::string id, GroupTime valid_until, GroupTime wait_until, std::size_t max) {
    if (pending_.size() >= max && !pending_.empty()) pending_.erase(pending_.begin());
    pending_.push_back({std::move(id), valid_until, wait_until});
  }
  bool contains(std::string_view id) const { return std::ranges::find(pending_, id, &Pending::id) != pending_.end(); }
  /// Returns true if the id was present.
  bool remove(std::string_view id) {
    return std::erase_if(pending_, [&](const Pending& pending) { return pending.id == id; }) > 0;
  }
  void expire(GroupTime now) {
    std::erase_if(pending_, [&](const Pending& pending) { return pending.valid_until <= now; });
  }

  /// True while a rebalance should wait for one of them.
  bool worth_waiting_for(GroupTime now) const {
    return std::ranges::any_of(pending_, [&](const Pending& pending) { return pending.wait_until > now; });
  }
  /// The next time an id expires or stops delaying a rebalance.
  GroupTime next_change(GroupTime now) const {
    GroupTime next = kNever;
    for (const Pending& pending : pending_)
      next = std::min(next, pending.wait_until > now ? pending.wait_until : pending.valid_until);
    return next;
  }

 private:
  struct Pending {
    std::string id;
    GroupTime valid_until;
    GroupTime wait_until;  // not after valid_until
  };
  std::vector<Pending> pending_;  // oldest first
};

}  // namespace skerry::platform::kafka
