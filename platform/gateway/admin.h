// SPDX-License-Identifier: Apache-2.0
//
// The gateway's routes on an admin listener. GET /gateway/state returns MechanismStates. POST /gateway/switch takes a
// SwitchRequest and returns the same. GET /gateway/routes returns RouteSummaries. POST /gateway/cache/purge takes a
// PurgeRequest and returns a PurgeResult.
#pragma once

#include <memory>

#include "skerry/async/live.h"

namespace skerry::http {
class Routes;
}

namespace skerry::platform::gateway {

class LiveGateway;

/// An admin listener starts before the gateway and ends after it. The routes respond with 503 in the meantime.
using AdministeredGateway = Live<std::weak_ptr<LiveGateway>>;

void add_admin_routes(http::Routes& routes, const AdministeredGateway& gateway);

}  // namespace skerry::platform::gateway
