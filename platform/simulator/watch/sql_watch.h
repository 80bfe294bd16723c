// SPDX-License-Identifier: Apache-2.0
//
// Watches the statements of all SQLite connections of the nodes. Reads and commits become moments and lines of the
// story, and the audit learns what was published and what each event changed.
#pragma once

#include <functional>

#include "platform/simulator/watch/event_audit.h"

namespace skerry::platform::simulator {

/// Call it once. `on_commit` runs between two steps, after a commit has changed a table that is not Skerry's.
void watch_sql(EventAudit& audit, std::function<void()> on_commit);

}  // namespace skerry::platform::simulator
