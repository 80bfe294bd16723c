// SPDX-License-Identifier: Apache-2.0
//
// What is wrong with the hosts of a system: those that are away, their differences, and each one's own problems.
#pragma once

#include <vector>

#include "platform/hosts/host_status.h"

namespace skerry::platform::hosts {

/// Leaves out the own problems of this host, which its other groups report. Pure.
std::vector<dashboard::Problem> problems_of(const std::vector<HostStatus>& hosts);

}  // namespace skerry::platform::hosts
