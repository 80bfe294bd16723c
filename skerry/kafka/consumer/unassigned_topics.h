// SPDX-License-Identifier: Apache-2.0
//
// Finds the topics that a group's leader left out of the assignment. It does that if the broker that it asks does not
// know a topic yet, and librdkafka never rebalances to correct it.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/kafka/librdkafka/library.h"

namespace skerry::kafka::internal {

/// Returns those of `topics` that exist, but of which no member of the group has a partition. UNAVAILABLE while the
/// group rebalances. Blocks for up to `limit` per request.
Result<std::vector<std::string>> unassigned_topics(rd_kafka_s* client, const std::string& group,
                                                   const std::vector<std::string>& topics,
                                                   std::chrono::milliseconds limit);

}  // namespace skerry::kafka::internal
