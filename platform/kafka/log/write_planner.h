// SPDX-License-Identifier: Apache-2.0
//
// WritePlanner validates changes in order, each as if the previous ones had been applied. It rejects invalid changes,
// detects duplicate batches and assigns offsets. Pure.
//
//   WritePlan plan;
//   WritePlanner planner(state, limits, now, plan);
//   for (const auto& commit : commits) planner.add(*commit);
#pragma once

#include <unordered_map>

#include "platform/kafka/log/commit.h"
#include "platform/kafka/log/log_state.h"
#include "platform/kafka/log/producer_table.h"
#include "platform/kafka/log/retention.h"

namespace skerry::platform::kafka::log {

class WritePlanner {
 public:
  /// All outlive the planner.
  WritePlanner(const LogState& state, const LogLimits& limits, const FullTopics& full_topics, Timestamp now,
               WritePlan& plan)
      : state_(state), limits_(limits), full_topics_(full_topics), now_(now), plan_(plan) {}
  WritePlanner(const WritePlanner&) = delete;
  WritePlanner& operator=(const WritePlanner&) = delete;

  /// Adds the commit's writes to the plan and sets its outcome, which is valid once the plan is written. The commit
  /// must outlive the plan; its batch is moved from.
  void add(Commit& commit);

 private:
  Result<Appended> plan_append(const Commit& commit, AppendRequest& append);
  BatchHead head_of(const Batch& batch, const PartitionKey& key, Offset base_offset) const;
  Result<SequenceCheck> check_producer(const ProducerKey& key, const Batch& batch) const;
  SequenceCheck check_new(const ProducerKey& key, const Batch& batch) const;
  bool has_room() const;
  ProducerState& staged(const ProducerKey& key);

  const LogState& state_;
  const LogLimits& limits_;
  const FullTopics& full_topics_;
  const Timestamp now_;
  WritePlan& plan_;
  // Planned changes, overlaid on the state.
  std::unordered_map<PartitionKey, Offset, PartitionKeyHash> next_offsets_;
  std::unordered_map<ProducerKey, ProducerState, ProducerKeyHash> producers_;
};

}  // namespace skerry::platform::kafka::log
