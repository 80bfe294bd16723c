// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/bus/partition_watch.h"

#include <utility>

#include "skerry/telemetry/log.h"

namespace skerry::events::internal {

PartitionWatch::PartitionWatch(kafka::Admin& admin, std::string group, const Subscriptions::Topics& topics)
    : admin_(admin), group_(std::move(group)) {
  for (const auto& [name, subscription] : topics) partitions_[name] = 0;
}

// After a failure, the next assignment tries again.
Task<> PartitionWatch::run() {
  for (;;) {
    (void)co_await wake_.receive();
    for (auto& [name, partitions] : partitions_) {
      const Result<kafka::TopicDescription> found = co_await admin_.topic(name).result();
      if (!found || found->partitions.empty()) continue;
      const std::size_t before = std::exchange(partitions, found->partitions.size());
      if (partitions >= before) continue;
      log::warning(
          "a topic was re-created with fewer partitions, as when a producer creates a deleted topic; add partitions so "
          "that as many instances can share it",
          {{"topic", name}, {"group", group_}, {"partitions", partitions}, {"before", before}});
    }
  }
}

}  // namespace skerry::events::internal
