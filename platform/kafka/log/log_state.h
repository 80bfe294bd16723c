// SPDX-License-Identifier: Apache-2.0
//
// LogState is the state after the last durable entry: topics, batch locations, producers, committed offsets and users.
// The same entries in the same order produce the same state, during recovery and in normal operation. Pure; not
// thread-safe.
//
//   LogState state(options);
//   if (auto allowed = state.check(entry); !allowed) ...   // may complete the entry: assigns ids
//   state.apply(entry);                                    // once it is durable
//   storage::Checkpoint checkpoint = state.checkpoint();   // everything except batch locations
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "platform/kafka/log/entry.h"
#include "platform/kafka/log/offset_table.h"
#include "platform/kafka/log/partition_log.h"
#include "platform/kafka/log/producer_table.h"
#include "platform/kafka/log/storage.pb.h"
#include "platform/kafka/log/topic_config.h"
#include "platform/kafka/log/types.h"
#include "platform/kafka/log_options.h"
#include "skerry/base/result.h"

namespace skerry::platform::kafka::log {

struct TopicState {
  Topic topic;
  EffectiveConfig config;
  std::vector<PartitionLog> partitions;

  PartitionKey key(std::int32_t partition) const { return {topic.id, partition}; }
};

class LogState {
 public:
  explicit LogState(const LogOptions& options);
  LogState(const LogState&) = delete;
  LogState& operator=(const LogState&) = delete;

  // ---- lookups. Returned pointers are valid until the state changes.

  const TopicState* find_topic(const std::string& name) const;
  const TopicState* find_topic(TopicId id) const;
  PartitionLog* find(const PartitionKey& key);
  const PartitionLog* find(const PartitionKey& key) const;
  /// kUnknownTopicOrPartition when there is none.
  Result<PartitionKey> key_of(const TopicPartition& partition) const;
  /// By name.
  const std::map<std::string, TopicState>& topics() const { return topics_; }
  std::size_t partition_count() const { return partition_count_; }
  const ProducerTable& producers() const { return producers_; }
  const OffsetTable& offsets() const { return offsets_; }
  const std::map<std::string, storage::User>& users() const { return users_; }
  ProducerId next_producer_id() const { return next_producer_id_; }

  // ---- changes

  /// Validates the change and returns the protocol error if it is not allowed. Assigns a new topic's id and resolves a
  /// log start of -1 to the high watermark.
  Result<> check(storage::Entry& entry) const;
  /// Validates a topic spec independently of the existing topics.
  Result<> check_spec(const TopicSpec& spec) const;
  /// Applies a durable entry and returns the partitions whose readers must be woken. An entry whose target does not
  /// exist is a no-op.
  std::vector<PartitionKey> apply(const storage::Entry& entry);
  /// Applies a durable batch at `location` in the newest segment. During replay, fails with DataLoss if it does not
  /// follow the partition's last batch. For `keep_after`, see ProducerTable::record.
  Result<> apply(const BatchHead& head, const BatchLocation& location, Timestamp keep_after = Timestamp::max());
  /// For cleaning and closed segments.
  void for_each_partition(const std::function<void(const PartitionKey&, PartitionLog&)>& visit);
  void forget_idle_producers(Timestamp since) { producers_.forget_idle_since(since); }

  // ---- segment checkpoints

  storage::Checkpoint checkpoint() const;
  /// Precondition: the state is newly constructed.
  void restore(const storage::Checkpoint& checkpoint);
  /// Sets the first producer id of a new store.
  void begin_producer_ids(ProducerId first) { next_producer_id_ = first; }

 private:
  Result<> check_create(storage::CreateTopic& create) const;
  Result<> check_delete(const storage::DeleteTopic& change) const;
  Result<> check_user(const storage::User& user) const;
  Result<> check_partitions(const storage::SetPartitions& change) const;
  Result<> check_starts(storage::SetLogStarts& change) const;
  Result<> check_offsets(const storage::CommitOffsets& change) const;
  Result<const TopicState*> existing(const std::string& name) const;
  TopicState* find_mutable(const std::string& name);
  void add_topic(const storage::CreateTopic& create);
  std::vector<PartitionKey> remove_topic(const std::string& name);
  void commit_offset(const std::string& group, const storage::Offset& offset);
  std::vector<PartitionKey> move_log_starts(const storage::SetLogStarts& change);
  EffectiveConfig effective(const TopicConfigs& configs) const;

  const LogOptions options_;
  std::map<std::string, TopicState> topics_;
  std::unordered_map<TopicId, TopicState*> topics_by_id_;
  std::size_t partition_count_ = 0;
  TopicId next_topic_id_ = 1;
  ProducerId next_producer_id_ = 0;
  ProducerTable producers_;
  OffsetTable offsets_;
  std::map<std::string, storage::User> users_;
};

}  // namespace skerry::platform::kafka::log
