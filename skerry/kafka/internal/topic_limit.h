// SPDX-License-Identifier: Apache-2.0
//
// Raises the size limit of a topic that Skerry itself has created.
#pragma once

#include <cstdint>
#include <string>

#include "skerry/async/task.h"
#include "skerry/kafka/admin.h"

namespace skerry::kafka::internal {

/// Sets the topic's max.message.bytes to `bytes` unless it is higher, and keeps its other settings. Needs the
/// permissions DescribeConfigs and AlterConfigs. Errors: those of Admin.
Task<> raise_topic_limit(AdminOptions options, std::string topic, std::int64_t bytes);

}  // namespace skerry::kafka::internal
