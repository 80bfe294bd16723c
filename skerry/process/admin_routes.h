// SPDX-License-Identifier: Apache-2.0
//
// The admin endpoints of every server process: /metrics (Prometheus text), /health (liveness), /ready (200 when ready
// for requests, otherwise 503 with the conditions), /debug/tasks (live tasks and what they wait for), and /debug/grpc
// (calls and connections). Service adds all of them automatically.
#pragma once

#include <memory>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/grpc/channel.h"
#include "skerry/grpc/dispatcher.h"
#include "skerry/http/routes.h"
#include "skerry/process/readiness.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry {

/// The maximum number of tasks that /debug/tasks lists. The response also reports the total.
inline constexpr std::size_t kMaxListedTasks = 10'000;

/// Adds /metrics, /health and /ready, except where a route already exists. `telemetry` and `readiness` must outlive the
/// routes.
void add_health_routes(http::Routes& routes, telemetry::Telemetry& telemetry, const Readiness& readiness);

/// Adds /debug/tasks, which returns JSON, or text with ?format=text or `Accept: text/plain`, and the profiles under
/// /debug/pprof/. Exposes process internals, so serve them on the admin port only.
void add_debug_routes(http::Routes& routes);

/// Adds /debug/grpc, a JSON counterpart of gRPC's channelz: call counts per method for the server and for each channel,
/// and the connections of each channel.
void add_call_route(http::Routes& routes, std::shared_ptr<const grpc::Dispatcher> dispatcher,
                    std::vector<std::weak_ptr<grpc::Channel>> channels);
/// Overload for a list of channels that changes at run time.
void add_call_route(http::Routes& routes, std::shared_ptr<const grpc::Dispatcher> dispatcher,
                    Live<std::vector<std::weak_ptr<grpc::Channel>>> channels);

}  // namespace skerry
