// SPDX-License-Identifier: Apache-2.0
//
// Reports routes that cannot work, and those in another framework's syntax, such as "/:id" or "/*". Released programs
// start with such routes, so only Routes::reject_broken_routes rejects them.
#pragma once

#include "skerry/http/routes.h"

namespace skerry::http::internal {

/// Logs to the running task's logger. Call it when serving starts: main() adds routes before there is a logger.
void log_route_warnings(const Routes& routes);

}  // namespace skerry::http::internal
