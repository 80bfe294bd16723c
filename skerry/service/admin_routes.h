// SPDX-License-Identifier: Apache-2.0
//
// What every process answers about itself: /metrics (Prometheus text), /health (the process lives), /ready (it takes
// requests: 200, else 503 with the conditions that do not hold), /debug/tasks (what runs and what it waits for), and
// /debug/grpc (calls and connections).
#pragma once

#include <memory>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/grpc/channel.h"
#include "skerry/grpc/dispatcher.h"
#include "skerry/http/routes.h"
#include "skerry/service/readiness.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry {

/// The most tasks that /debug/tasks lists; it says when there are more.
inline constexpr std::size_t kMaxListedTasks = 10'000;

/// Adds /metrics, /health and /ready. What a path has a route for already stays. `telemetry` and `readiness` must
/// outlive the routes.
void add_health_routes(http::Routes& routes, telemetry::Telemetry& telemetry, const Readiness& readiness);

/// Adds /debug/tasks: JSON, or text with ?format=text or `Accept: text/plain`. For the admin port alone: it shows the
/// inside of the process.
void add_debug_routes(http::Routes& routes);

/// Adds /debug/grpc, which tells as JSON what gRPC's channelz does: how the calls of each method went, here and through
/// the channels, and what the channels are connected with.
void add_call_route(http::Routes& routes, std::shared_ptr<const grpc::Dispatcher> dispatcher,
                    std::vector<std::weak_ptr<grpc::Channel>> channels);
/// The same for a list of channels that changes.
void add_call_route(http::Routes& routes, std::shared_ptr<const grpc::Dispatcher> dispatcher,
                    Live<std::vector<std::weak_ptr<grpc::Channel>>> channels);

}  // namespace skerry
