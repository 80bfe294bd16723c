// SPDX-License-Identifier: Apache-2.0
//
// The JSON API for lists of traces with their outcomes, which docs/reference/collector.md describes:
//
//   GET /api/requests?status=5xx&text=timeout&since=1h
//   GET /api/requests/{trace_id}
//   GET /api/requests/{trace_id}/related
#pragma once

#include "platform/collector/traces/store/trace_store.h"
#include "skerry/http/routes.h"
#include "skerry/resilience/bulkhead.h"

namespace skerry::platform::collector {

/// Each query runs inside `queries`. Both objects must outlive every request.
void add_request_routes(http::Routes& routes, const TraceStore& store, Bulkhead& queries);

}  // namespace skerry::platform::collector
