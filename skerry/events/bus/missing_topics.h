// SPDX-License-Identifier: Apache-2.0
//
// Creates topics before they are used. A consumer group takes several seconds to discover a topic that did not exist
// when the group subscribed to it.
#pragma once

#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/kafka/admin.h"

namespace skerry::events::internal {

/// Creates the missing topics like `spec`, overridden by the client's `skerry.topic.*` properties. Waits for a
/// broker until cancelled. If the broker denies the listing or the creation, logs a warning and relies on
/// auto-creation.
Task<> create_missing_topics(kafka::Admin& admin, std::vector<std::string> topics, kafka::TopicSpec spec);

}  // namespace skerry::events::internal
