// SPDX-License-Identifier: Apache-2.0
//
// Active health checks, by HTTP or gRPC. An instance counts as healthy until the checks say otherwise.
#pragma once

#include "platform/gateway/load_balancing/upstream.h"

namespace skerry::platform::gateway {

/// Checks the instances in rounds until cancelled. Requires `upstream.settings.health_check`.
Task<> run_health_checks(UpstreamOptions upstream, Live<InstanceList> instances);

}  // namespace skerry::platform::gateway
