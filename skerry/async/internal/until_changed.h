// SPDX-License-Identifier: Apache-2.0
//
// Waits for a Live to change without returning its value, so that the wait can race with others.
#pragma once

#include "skerry/async/task.h"

namespace skerry::internal {

template <class Watcher>
Task<> until_changed(Watcher watcher) {
  (void)co_await watcher.changed();
}

}  // namespace skerry::internal
