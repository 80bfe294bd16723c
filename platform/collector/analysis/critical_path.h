// SPDX-License-Identifier: Apache-2.0
//
// The critical path of a trace: the work that would have to be faster for the root span to end earlier. The path runs
// backwards from the root's end, always into the child that ended last before the current point.
#pragma once

#include "platform/collector/analysis_reports.h"
#include "platform/collector/traces/store/stored_span.h"

namespace skerry::platform::collector {

/// If the trace has no root span, the path starts from the earliest span whose parent is missing.
CriticalPath critical_path_of(const StoredTrace& trace);

}  // namespace skerry::platform::collector
