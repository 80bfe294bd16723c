// SPDX-License-Identifier: Apache-2.0
//
// What a round of retention deletes. Age alone never deletes a record that a consumer group has yet to read. A group
// reads a topic if it has committed an offset in it. Pure.
#pragma once

#include <chrono>
#include <string>
#include <unordered_map>
#include <vector>

#include "platform/kafka/log/log_state.h"

namespace skerry::platform::kafka::log {

/// The topics that take no more records, each with the group that keeps the most of its expired ones.
using FullTopics = std::unordered_map<TopicId, std::string>;

struct RetentionPlan {
  storage::SetLogStarts starts;
  /// Those that have reached LogLimits::max_unread_bytes.
  FullTopics full_topics;
};

RetentionPlan plan_retention(const LogState& state, const LogOptions& options, Timestamp now);

bool has_unread_records(const LogState& state, const OffsetTable::Group& group);

/// Returns the topics in which the group has unread records, and has committed nothing for the topic's retention or
/// for kMaxCommitPause.
std::vector<const TopicState*> neglected_topics(const LogState& state, const OffsetTable::Group& group, Timestamp now);
inline constexpr std::chrono::milliseconds kMaxCommitPause = std::chrono::days(7);

}  // namespace skerry::platform::kafka::log
