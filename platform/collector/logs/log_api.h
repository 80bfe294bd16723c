// SPDX-License-Identifier: Apache-2.0
//
// The JSON API for log search, which docs/reference/collector.md describes:
//
//   GET /api/logs?service=order&level=error&text=timeout&since=15m
//   GET /api/logs/follow?cursor=...        waits for lines that arrive after a search
//   GET /api/logs/services
#pragma once

#include "platform/collector/logs/log_parameters.h"
#include "platform/collector/logs/log_searcher.h"
#include "skerry/http/routes.h"

namespace skerry::platform::collector {

/// Narrows `query` by the parameters `instance`, `text`, `level` and `field`, and refuses `since` beside `from`.
void add_log_filters(LogParameters& parameters, LogQuery& query);

/// `searcher` must outlive every request.
void add_log_routes(http::Routes& routes, LogSearcher& searcher);

}  // namespace skerry::platform::collector
