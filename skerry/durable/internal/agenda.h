// SPDX-License-Identifier: Apache-2.0
//
// The agenda tells when this process next has durable work, so that a supervisor can let it sleep until then.
#pragma once

#include <chrono>
#include <optional>

#include "skerry/durable/internal/rows.h"

namespace skerry::durable {

/// Puts work on the agenda until cancelled. Each query returns a due time in milliseconds, null, or no row.
Task<> keep_on_agenda(sql::Database& database, Statements queries);

/// While one exists, work is due that no database knows of, such as a task that runs or waits for its delay.
class WorkInHand {
 public:
  WorkInHand();
  ~WorkInHand();
  WorkInHand(const WorkInHand&) = delete;
  WorkInHand& operator=(const WorkInHand&) = delete;
};

/// Asks the databases. Returns zero if work is due, `most` if none is before that, and nullopt for an empty agenda.
Task<std::optional<std::chrono::milliseconds>> time_until_work(std::chrono::milliseconds most);

/// Whether the work on this database is due sooner than time_until_work() last said. Call it once that work has
/// stopped, since the last handlers may have added some.
Task<bool> has_untold_work(sql::Database& database);

}  // namespace skerry::durable
