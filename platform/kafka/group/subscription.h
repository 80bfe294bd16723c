// SPDX-License-Identifier: Apache-2.0
//
// Reads what the members of a consumer group subscribe to. Their metadata is Kafka's ConsumerProtocolSubscription,
// which starts with a version and an array of topic names. Pure.
#pragma once

#include <string_view>

#include "platform/kafka/group/group_calls.h"

namespace skerry::platform::kafka {

/// False also if that is not known, as for a group that is empty or rebalancing.
bool has_left_topic(const DescribedGroup& group, std::string_view topic);

}  // namespace skerry::platform::kafka
