// SPDX-License-Identifier: Apache-2.0
//
// Whether an operator has paused a consumer group: the last request in the group's pause topic, which the first pause
// creates. The group subscribes to that topic, so its committed offset there confirms a request. The clients must
// outlive the tasks.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/kafka/admin.h"
#include "skerry/kafka/producer.h"

namespace skerry::events::internal {

inline constexpr std::string_view kPauseTopicPrefix = "_skerry_pause";

struct GroupPause {
  bool paused = false;
  kafka::Timestamp since = {};
  /// The end of the pause topic.
  std::int64_t end = 0;
};

/// "_skerry_pause.GROUP", escaped like retry_topic().
std::string pause_topic(std::string_view group);

/// Reads the request before the offset `end`.
Task<GroupPause> read_pause(kafka::Admin& admin, std::string group, std::int64_t end);
/// Returns the new end. Errors: NOT_FOUND for a group that the broker does not know and that was never paused.
Task<std::int64_t> write_pause(kafka::Producer& producer, kafka::Admin& admin, std::string group, bool paused);
/// True once a member has received the requests before `end`.
Task<bool> is_pause_confirmed(kafka::Admin& admin, std::string group, std::int64_t end);

}  // namespace skerry::events::internal
