// SPDX-License-Identifier: Apache-2.0
//
// What --host-address changes in a project: where its services listen, and what it must not contain.
#pragma once

#include <string>

#include "platform/supervisor/dev_settings.h"

namespace skerry::platform {

/// The IP address at which the services are called.
std::string service_ip(const DevOptions& options);
/// The zone of this host. Empty unless it is one of several.
std::string host_zone(const DevOptions& options);

/// Whether this is one of several hosts without platform.kafka, whose system can have no events.
bool has_unshared_broker(const DevSettings& settings);
/// On one of several hosts, refuses what they cannot share and sets their defaults. On a single one, only warns.
Result<> apply_host_mode(DevSettings& settings);
/// Adds the variables that make a service reachable from the other hosts.
void add_host_variables(Environment& environment, const DevOptions& options, const ServiceEntry& service);

}  // namespace skerry::platform
