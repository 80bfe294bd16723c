// SPDX-License-Identifier: Apache-2.0
//
// PartitionWatch warns a group of a topic that has lost partitions. It compares their number at each assignment.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "skerry/async/channel.h"
#include "skerry/events/bus/subscriptions.h"
#include "skerry/kafka/admin.h"

namespace skerry::events::internal {

class PartitionWatch {
 public:
  /// The admin client must outlive this object.
  PartitionWatch(kafka::Admin& admin, std::string group, const Subscriptions::Topics& topics);

  /// Thread-safe.
  void note_assignment() { wake_.try_send(true); }
  /// Runs until cancelled.
  Task<> run();

 private:
  kafka::Admin& admin_;
  const std::string group_;
  Channel<bool> wake_{1};
  std::map<std::string, std::size_t> partitions_;  // by topic; 0 until known
};

}  // namespace skerry::events::internal
