// SPDX-License-Identifier: Apache-2.0
//
// A task that computes between operations which need not wait, such as the messages of a stream, would never let its
// worker send them, fire timers or deliver a cancellation. Those operations call these functions.
#pragma once

#include "skerry/async/task.h"

namespace skerry::internal {

/// Whether the worker should have ended its turn by now. Cheap. Always false in a runtime without a control worker, so
/// that simulations and released programs keep their order of tasks.
bool is_turn_overdue();

/// Continues in a later turn, unless the task is cancelled or its deadline has passed.
Task<> give_way();

}  // namespace skerry::internal
