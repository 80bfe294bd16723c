// SPDX-License-Identifier: Apache-2.0
//
// Reads a range of a partition with a dedicated client that joins no group.
#pragma once

#include <memory>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/librdkafka/instance.h"

namespace skerry::kafka::internal {

/// Blocks, for up to options.timeout after each record. Precondition: from < to, both within the partition. The
/// client is left in `reader`, for the caller to drop.
Result<std::vector<Record>> read_range(const AdminOptions& options, const TopicPartition& partition, std::int64_t from,
                                       std::int64_t to, const ReadLimits& limits, std::shared_ptr<Instance>& reader);

}  // namespace skerry::kafka::internal
