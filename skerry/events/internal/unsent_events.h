// SPDX-License-Identifier: Apache-2.0
//
// Lets an operator look into a service's outbox, and remove an event that Kafka will never accept. The service may be
// running. Both functions fail with NOT_FOUND if the database has no outbox.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/kafka/record.h"
#include "skerry/sql/database.h"

namespace skerry::events::internal {

struct UnsentEvent {
  /// The row's position, which is never reused.
  std::int64_t id = 0;
  kafka::Timestamp created_at = {};
  /// Unset if the row is corrupt.
  std::optional<kafka::Record> record = {};
};

/// Returns the `limit` oldest events.
Task<std::vector<UnsentEvent>> list_unsent_events(sql::Database& database, std::int64_t limit);
/// Deletes the event and returns it, or nullopt if it is gone. The relay goes on with the event's key at its next
/// retry. An event that is being sent at this moment may still arrive.
Task<std::optional<UnsentEvent>> discard_unsent_event(sql::Database& database, std::int64_t id);

}  // namespace skerry::events::internal
