// SPDX-License-Identifier: Apache-2.0
//
// The events that a group has passed, but whose effects its database lacks: it was restored or replaced, or the broker
// deleted them unread. skerry/events/subscriber/checkpoints.h finds them.
#pragma once

#include <boost/describe/class.hpp>

#include <cstdint>
#include <string>
#include <vector>

#include "skerry/async/task.h"

namespace skerry::sql {
class Database;
}

namespace skerry::events::internal {

/// The offsets [first_offset, end_offset) of one partition.
struct EventGap {
  std::string group;
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t first_offset = 0;
  std::int64_t end_offset = 0;
};
BOOST_DESCRIBE_STRUCT(EventGap, (), (group, topic, partition, first_offset, end_offset))

struct EventGaps {
  std::vector<EventGap> gaps;
  /// A replay takes older records for handled.
  std::int64_t inbox_retention_hours = 0;
  /// The age of the oldest event in the outbox, which the same answer carries.
  std::int64_t outbox_oldest_seconds = 0;
};
BOOST_DESCRIBE_STRUCT(EventGaps, (), (gaps, inbox_retention_hours, outbox_oldest_seconds))

/// Sorted by group, topic and partition.
Task<std::vector<EventGap>> list_gaps(sql::Database& database);
/// Forgets all gaps, and returns their number.
Task<std::int64_t> dismiss_gaps(sql::Database& database);

}  // namespace skerry::events::internal
