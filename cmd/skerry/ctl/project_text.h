// SPDX-License-Identifier: Apache-2.0
//
// Terminal text for the supervisor's status. Pure.
#pragma once

#include <string>
#include <vector>

#include "platform/hosts/host_status.h"
#include "platform/supervisor/service_status.h"

namespace skerry::cmd {

/// One row for each service.
std::string project_table(const std::vector<platform::ProjectService>& services);
/// The service with its instances, exits and last lines.
std::string project_service_text(const platform::ProjectService& service);

std::string hosts_table(const std::vector<platform::hosts::HostStatus>& hosts);
/// The services of every host, and a row for each host that does not answer.
std::string project_table_of_hosts(const std::vector<platform::hosts::HostStatus>& hosts);

}  // namespace skerry::cmd
