// SPDX-License-Identifier: Apache-2.0
//
// The requests about a topic that only Skerry's own code makes. Errors: those of Admin.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "skerry/async/task.h"
#include "skerry/kafka/admin.h"

namespace skerry::kafka::internal {

struct TopicSettings {
  /// What the topic sets itself.
  std::map<std::string, std::string> own;
  /// With the broker's defaults.
  std::map<std::string, std::string> effective;
};

/// Needs the permission DescribeConfigs.
Task<TopicSettings> read_topic_settings(AdminOptions options, std::string topic);
/// Resets every setting that is not in `own`. Needs the permission AlterConfigs.
Task<> replace_topic_settings(AdminOptions options, std::string topic, std::map<std::string, std::string> own);
/// Makes `offset` the partition's first. Needs the permission Delete, and "delete" in the topic's cleanup.policy.
Task<> delete_records_before(AdminOptions options, TopicPartition partition, std::int64_t offset);

}  // namespace skerry::kafka::internal
