// SPDX-License-Identifier: Apache-2.0
//
// The trace store's background task.
#pragma once

#include "platform/collector/traces/store/trace_store.h"
#include "skerry/async/task.h"

namespace skerry::platform::collector {

/// Applies the retention and logs disk problems until it is cancelled. `store` must outlive the task.
Task<> keep_trace_store(TraceStore* store);

}  // namespace skerry::platform::collector
