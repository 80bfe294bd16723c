// SPDX-License-Identifier: Apache-2.0
//
// What tells over plain HTTP whether the server works, as etcd does. /health fails while any alarm is raised. /livez
// and /readyz are for whoever starts and stops processes: /livez fails when a restart would help, /readyz when requests
// should go elsewhere. `?exclude=NAME` leaves out an alarm or a check, `?verbose` lists the checks, and /readyz/NAME is
// one check alone.
#pragma once

#include <optional>

#include "platform/etcd/engine/engine.h"
#include "skerry/http/message.h"

namespace skerry::platform::etcd {

/// The answer to a GET; nullopt for other paths.
std::optional<http::Response> health_page(Engine& engine, const http::Request& request);

}  // namespace skerry::platform::etcd
