// SPDX-License-Identifier: Apache-2.0
//
// Follows what the supervisor of a running system has been asked to do, through the dashboard's API.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "platform/control/dashboard_client.h"
#include "platform/dev/upgrade_status.h"
#include "platform/supervisor/service_status.h"

namespace skerry::platform {

inline constexpr std::string_view kProjectServicesPath = "/api/project/services";

std::string project_service_path(const std::string& name);

template <class T>
Result<T> parse_project_response(const std::string& json) {
  Result<T> parsed = parse_json<T>(json);
  if (parsed) return parsed;
  return fail(Error::failed_precondition("the response is not that of skerry dev; check --dashboard"));
}

/// Whether it still changes, or cannot start.
bool is_unsettled(const ProjectService& service);

/// Returns the service once its change has ended, it cannot start, or ten minutes have passed. `json` gets each newer
/// response.
Task<ProjectService> await_service(DashboardArguments target, ProjectService service, std::string* json);
/// The same for all services. It also waits for changes that began earlier, such as when the file was saved.
Task<ProjectServices> await_services(DashboardArguments target);

struct Upgrade {
  std::string former_version;
  UpgradeStatus status;
};

/// Has the running skerry replace itself with the file at its path. Calls `on_phase` when the phase changes.
Task<Upgrade> upgrade_platform(DashboardArguments target, std::function<void(UpgradeStatus)> on_phase);

}  // namespace skerry::platform
