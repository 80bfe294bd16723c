// SPDX-License-Identifier: Apache-2.0
//
// SourceBroker is the embedded broker's data as the target must hold it: with the target's offsets, also where a record
// or a commit names one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/backup/discarding_disk.h"
#include "platform/kafka/stored_log.h"
#include "skerry/events/internal/moved_events.h"

namespace skerry::platform::data_move {

class SourceBroker {
 public:
  using Commits = std::map<std::string, std::vector<skerry::kafka::PartitionOffset>>;

  /// Reads every record once, to find the gaps. Call it first.
  Task<> open(std::string folder);

  const platform::kafka::StoredLog& log() const { return *log_; }
  const skerry::kafka::internal::MovedOffsets& offsets() const { return offsets_; }
  const events::internal::MovedEvents& events() const { return events_; }
  /// By group.
  const Commits& commits() const { return commits_; }
  std::int64_t largest_record_bytes(const std::string& topic) const { return largest_record_bytes_.at(topic); }

  /// Returns the next records, and none only at the end. `next` is the source's offset: 0 at first, and then as the
  /// last call has left it.
  Task<std::vector<skerry::kafka::Record>> read(skerry::kafka::TopicPartition partition, std::int64_t& next) const;

 private:
  Task<std::vector<skerry::kafka::Record>> read_unchanged(skerry::kafka::TopicPartition partition,
                                                          std::int64_t& next) const;
  Task<> survey(skerry::kafka::TopicPartition partition);

  backup::DiscardingDisk disk_;
  std::unique_ptr<platform::kafka::StoredLog> log_;
  skerry::kafka::internal::MovedOffsets offsets_;
  events::internal::MovedEvents events_{offsets_};
  Commits commits_;
  std::map<std::string, std::int64_t> largest_record_bytes_;
};

}  // namespace skerry::platform::data_move
