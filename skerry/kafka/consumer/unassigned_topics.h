// SPDX-License-Identifier: Apache-2.0
//
// Finds the topics that a group's leader left out of the assignment. It does that if the broker that it asks does not
// know a topic yet, and librdkafka never rebalances to correct it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/kafka/consumer.h"
#include "skerry/kafka/librdkafka/instance.h"

namespace skerry::kafka::internal {

/// Returns those of `topics` that exist, but of which no member of the group has a partition. UNAVAILABLE while the
/// group rebalances.
Task<std::vector<std::string>> unassigned_topics(std::shared_ptr<Instance> consumer, ConsumerOptions options,
                                                 std::vector<std::string> topics);

}  // namespace skerry::kafka::internal
