// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/event_gaps.h"

#include "skerry/events/storage/tables.h"

namespace skerry::events::internal {

Task<std::vector<EventGap>> list_gaps(sql::Database& database) {
  const bool exists = co_await has_table(database, "skerry_checkpoints");
  if (!exists) co_return std::vector<EventGap>();
  co_return co_await database.query<EventGap>(
      "select consumer as \"group\", topic, \"partition\", gap_first as first_offset, gap_end as end_offset from "
      "skerry_checkpoints where gap_end > 0 order by consumer, topic, \"partition\"");
}

Task<std::int64_t> dismiss_gaps(sql::Database& database) {
  return database.execute("update skerry_checkpoints set gap_end = 0 where gap_end > 0");
}

}  // namespace skerry::events::internal
