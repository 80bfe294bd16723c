// SPDX-License-Identifier: Apache-2.0
//
// Checkpoints keeps those of a member's partitions (skerry/events/replay/checkpoint.h) in the database, and reports
// their gaps. One task writes them. A commit waits for it only briefly, and otherwise carries the previous number, so
// a slow database holds up no rebalance. For the tasks of one worker.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/sync.h"
#include "skerry/events/replay/checkpoint.h"
#include "skerry/events/subscriber/group_handler.h"
#include "skerry/events/subscriber/record_source.h"

namespace skerry::events::internal {

class Checkpoints {
 public:
  static Task<> create_tables(sql::Database& database);

  /// `parts` must outlive this object. Using it needs their store.
  explicit Checkpoints(const GroupParts& parts) : parts_(parts) {}

  /// Returns a source that checks assigned partitions and precedes commits with checkpoints. It refers to this object.
  std::unique_ptr<RecordSource> around(std::unique_ptr<RecordSource> source);
  /// Runs until cancelled.
  Task<> run();

 private:
  class Source;
  struct Owned {
    kafka::PartitionOffset place;
    std::int64_t serial = 0;
    std::int64_t missing = 0;
    /// The offset after the last record that has arrived, or -1 if any offset may come next.
    std::int64_t expected = -1;
    /// If lost_end is positive: deleted offsets that the group has skipped, and that are not stored yet.
    std::int64_t lost_first = 0;
    std::int64_t lost_end = 0;
  };

  Task<> flush();
  Task<> write();
  void note(const kafka::TopicPartition& partition, const Checkpoint& written);
  void set_gauge(const kafka::TopicPartition& partition, std::int64_t missing) const;

  const GroupParts& parts_;
  std::map<kafka::TopicPartition, Owned> owned_;
  const Channel<bool> wake_{1};
  std::shared_ptr<Event> next_write_ = std::make_shared<Event>();
};

}  // namespace skerry::events::internal
