// SPDX-License-Identifier: Apache-2.0
//
// etcd-compatible HTTP health checks. /health fails while any alarm is raised. /livez and /readyz are for
// orchestrators: /livez fails when a restart would help, /readyz when traffic should go elsewhere. `?exclude=NAME`
// skips an alarm or a check, `?verbose` lists the checks, and /readyz/NAME runs a single check.
#pragma once

#include <optional>

#include "platform/etcd/engine/engine.h"
#include "skerry/http/message.h"

namespace skerry::platform::etcd {

/// Handles a GET of a health page. Returns nullopt for other paths.
std::optional<http::Response> health_page(Engine& engine, const http::Request& request);

}  // namespace skerry::platform::etcd
