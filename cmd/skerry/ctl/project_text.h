// SPDX-License-Identifier: Apache-2.0
//
// Terminal text for the supervisor's status. Pure.
#pragma once

#include <string>
#include <vector>

#include "platform/supervisor/service_status.h"

namespace skerry::cmd {

/// One row for each service.
std::string project_table(const std::vector<platform::ProjectService>& services);
/// The service with its instances, exits and last lines.
std::string project_service_text(const platform::ProjectService& service);

}  // namespace skerry::cmd
