// SPDX-License-Identifier: Apache-2.0
//
// Removes what a bus no longer has to remember: old event ids, attempt counts and positions of aggregates.
#pragma once

#include "skerry/events/bus.h"

namespace skerry::events::internal {

/// One round. True if there may be more.
Task<bool> prune_some(const BusOptions* options);
/// Runs until cancelled. `options` has a database, and outlives the task.
Task<> keep_pruned(const BusOptions* options);

}  // namespace skerry::events::internal
