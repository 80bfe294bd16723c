// SPDX-License-Identifier: Apache-2.0
//
// Which variables of its own environment `skerry` passes on to a service. That environment holds the secrets of the
// gateway and of all services, so a service gets only what it names, and what describes the machine.
#pragma once

#include <string>
#include <vector>

#include "platform/child/executable.h"
#include "platform/project/service_entry.h"

namespace skerry::platform {

/// The names in `inherited` that the service does not get. `given` is what the project and the platform set for it.
std::vector<std::string> withheld_variables(const Environment& inherited, const ServiceEntry& service,
                                            const Environment& given, bool has_own_collector);

}  // namespace skerry::platform
