// SPDX-License-Identifier: Apache-2.0
//
// Calls the dashboard's API (docs/reference/dashboard-api.md) with its token, and with the user's name for the change
// log.
#pragma once

#include <string>

#include "platform/control/targets.h"
#include "skerry/async/task.h"

namespace skerry::platform {

struct DashboardArguments : CtlOptions {
  /// The URL of the dashboard. If empty, SKERRY_DASHBOARD or else endpoints.json.
  std::string dashboard = {};
  /// For the change log. If empty, the user of this process.
  std::string actor = {};
};

/// Returns the response body. `target` is a percent-encoded path and query, and `json` the request body, if any. An
/// error response becomes the corresponding Error.
Task<std::string> call_dashboard(DashboardArguments arguments, std::string method, std::string target,
                                 std::string json = {});

}  // namespace skerry::platform
