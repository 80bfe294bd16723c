// SPDX-License-Identifier: Apache-2.0
//
// Warnings about routes in another framework's syntax, such as "/:id" or "/*". These are valid literal patterns, so
// they cannot be rejected.
#pragma once

#include "skerry/http/routes.h"

namespace skerry::http::internal {

/// Logs to the running task's logger. Call it when serving starts: main() adds routes before there is a logger.
void log_route_warnings(const Routes& routes);

}  // namespace skerry::http::internal
