// SPDX-License-Identifier: Apache-2.0
//
// For an object that belongs to a worker, and that the application may keep for longer than the runtime.
#pragma once

#include <memory>

#include "skerry/async/internal/worker.h"

namespace skerry::internal {

/// Called by the runtime.
void note_running(Worker* worker, bool is_running);

/// Drops the pointer on the worker, or here if that no longer runs. Thread-safe.
void drop_on(Worker* worker, std::shared_ptr<void> value);

}  // namespace skerry::internal
