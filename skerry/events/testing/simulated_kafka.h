// SPDX-License-Identifier: Apache-2.0
//
// SimulatedKafka provides in-memory logs and one consumer group for testing users of RecordSource. Members can join,
// leave and crash. Partitions move as with kafka::Consumer: revoked, confirmed, then reassigned at the committed
// offset. Partitions with the same number stay together. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/events/subscriber/record_source.h"

namespace skerry::events::testing {

class SimulatedMember;

class SimulatedKafka {
 public:
  SimulatedKafka() = default;
  SimulatedKafka(const SimulatedKafka&) = delete;
  SimulatedKafka& operator=(const SimulatedKafka&) = delete;
  ~SimulatedKafka();

  void create(const std::string& topic, std::int32_t partitions);
  /// Appends to the record's partition, or to the one chosen by its key. Returns the offset.
  std::int64_t append(kafka::Record record);
  /// Appends a transaction marker, which takes an offset but is never delivered.
  void append_marker(const kafka::TopicPartition& partition);
  const std::vector<kafka::Record>& log(const kafka::TopicPartition& partition) { return logs_.at(partition); }
  std::int64_t committed(const kafka::TopicPartition& partition) const;
  const std::string& metadata(const kafka::TopicPartition& partition) const;
  /// True if every record in the logs is committed.
  bool all_committed() const;
  /// Fails the next `count` commits with this error. If `applied`, they still take effect.
  void fail_commits(int count, Code code, bool applied);

  /// Adds a member and assigns its share of the partitions. The source may outlive this object. Destroying it without
  /// close() simulates a crash.
  std::unique_ptr<internal::RecordSource> join();
  std::vector<kafka::TopicPartition> paused() const;

 private:
  friend class SimulatedMember;
  struct Partition {
    std::int64_t committed = 0;
    SimulatedMember* owner = nullptr;
    bool revoking = false;
    std::string metadata = {};
  };

  void leave(SimulatedMember& member);
  void rebalance();
  void assign_free();
  void wake_all();
  Task<> commit(SimulatedMember& member, std::vector<kafka::PartitionOffset> offsets);

  std::map<kafka::TopicPartition, std::vector<kafka::Record>> logs_;
  std::map<kafka::TopicPartition, Partition> partitions_;
  std::vector<SimulatedMember*> members_;
  std::map<kafka::TopicPartition, SimulatedMember*> wanted_;
  int failing_commits_ = 0;
  Code failing_code_ = Code::kUnavailable;
  bool failing_applied_ = false;
};

}  // namespace skerry::events::testing
