// SPDX-License-Identifier: Apache-2.0
//
// PartitionWatch warns a group that does not order moved keys (skerry/events/subscriber/moved_keys.h) of added
// partitions. It compares their number at each assignment. Partitions that were added before the start show in the
// first records, some of which are then not where their keys belong. It warns every group of a topic that has lost
// partitions. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/events/bus/subscriptions.h"
#include "skerry/kafka/admin.h"

namespace skerry::events::internal {

class PartitionWatch {
 public:
  /// The admin client must outlive this object.
  PartitionWatch(kafka::Admin& admin, std::string group, const Subscriptions::Topics& topics, bool reports_added);

  void note_assignment() { wake_.try_send(true); }
  void note(const kafka::Record& record);
  /// Runs until cancelled.
  Task<> run();

 private:
  struct Topic {
    std::int32_t partitions = 0;                                       // 0 until known
    std::vector<std::pair<std::string, std::int32_t>> unchecked = {};  // keys and their partitions
    bool reports_added = false;
    bool warned = false;
  };

  /// Requires the lock.
  void check(const std::string& name, Topic& topic, std::int32_t partitions) const;

  kafka::Admin& admin_;
  const std::string group_;
  Channel<bool> wake_{1};
  std::mutex mutex_;  // guards the values of topics_
  std::map<std::string, Topic> topics_;
};

}  // namespace skerry::events::internal
