// SPDX-License-Identifier: Apache-2.0
//
// A BrokerSurvey is the state of a Kafka cluster at one moment: its topics with their offsets, and its consumer groups
// with their members and lag.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/kafka/admin.h"

namespace skerry::platform {

struct SurveyedTopic {
  skerry::kafka::TopicDescription description;
  /// By partition. A partition without a leader counts as empty.
  std::vector<skerry::kafka::Watermarks> marks;

  const std::string& name() const { return description.name; }
  std::int64_t messages() const;
};

/// Where a group is in one partition.
struct GroupPosition {
  skerry::kafka::TopicPartition partition;
  skerry::kafka::Watermarks marks = {};
  /// -1 if the group has committed nothing. It then starts at the first record.
  std::int64_t committed = -1;
  std::string metadata = {};
  /// The ID of the member that has the partition, if any.
  std::string member = {};

  std::int64_t next() const;
  std::int64_t lag() const { return marks.end - next(); }
};

struct SurveyedGroup {
  skerry::kafka::GroupDescription description;
  /// Sorted by partition.
  std::vector<GroupPosition> positions;

  const std::string& name() const { return description.name; }
  std::int64_t lag() const;
};

struct BrokerSurvey {
  /// Both are sorted by name. The broker's internal topics are left out.
  std::vector<SurveyedTopic> topics;
  std::vector<SurveyedGroup> groups;

  /// Null if there is none.
  const SurveyedTopic* topic(std::string_view name) const;
  const SurveyedGroup* group(std::string_view name) const;
  /// The work queues, which are recognised by their topics.
  std::vector<std::string> work_queues() const;
};

/// Returns the group's positions in the topics that it reads: those that its members have or, while the group is empty
/// or rebalancing, also those in which it has committed an offset.
std::vector<GroupPosition> positions_of(const BrokerSurvey& survey, const skerry::kafka::GroupDescription& group,
                                        const std::vector<skerry::kafka::PartitionOffset>& committed);

Task<std::shared_ptr<const BrokerSurvey>> take_survey(std::shared_ptr<skerry::kafka::Admin> admin);

}  // namespace skerry::platform
