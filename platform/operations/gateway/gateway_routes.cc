// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/gateway/gateway_routes.h"

#include <algorithm>
#include <array>

#include "platform/operations/printable_text.h"

namespace skerry::platform {
namespace {

struct GatewayFault {
  std::string_view kind;
  std::string_view state;
  dashboard::Severity severity;
  /// The mechanism's route or upstream stands between these.
  std::string_view title_start;
  std::string_view title_end;
};

constexpr auto kFails = dashboard::Severity::kError;
constexpr auto kDegrades = dashboard::Severity::kWarning;

// A limit that rejects a client works as intended, and the services' own problems include unreachable instances.
constexpr std::array<GatewayFault, 14> kGatewayFaults{{
    {"circuit_breaker", "open", kFails, "The circuit breaker of ", " is open"},
    {"circuit_breaker", "half_open", kFails, "The circuit breaker of ", " is open"},
    {"load_shedding", "shedding", kFails, "The gateway sheds requests to ", ""},
    {"jwks", "failing", kFails, "The gateway cannot load the keys of ", ""},
    {"acme", "failing", kFails, "The gateway has no valid certificate for ", ""},
    {"acme", "renewal_failing", kDegrades, "The gateway cannot renew or store the certificate for ", ""},
    {"oidc", "failing", kDegrades, "The gateway cannot refresh the sessions of ", ""},
    {"health_check", "unhealthy", kDegrades, "An instance of ", " fails the gateway's health check"},
    {"outlier_detection", "ejected", kDegrades, "The gateway has ejected an instance of ", ""},
    {"configuration", "refused", kDegrades, "The gateway refused the configuration in the ", ""},
    {"configuration", "lost", kDegrades, "The gateway's document is missing from the ", ""},
    {"configuration", "migrated", kDegrades, "The gateway's document in the ", " needs a correction"},
    {"limit_store", "counting_locally", kDegrades, "The gateway's limits cannot reach ", ""},
    {"access_log", "failing", kDegrades, "The gateway cannot write the access log ", ""},
}};

/// These react to the trouble of a service.
constexpr auto kUpstreamMechanisms =
    std::to_array<std::string_view>({"circuit_breaker", "load_shedding", "health_check", "outlier_detection"});

}  // namespace

Problems gateway_problems(const std::vector<gateway::MechanismState>& mechanisms) {
  Problems found;
  for (const gateway::MechanismState& one : mechanisms) {
    const auto fault = std::ranges::find_if(kGatewayFaults, [&](const GatewayFault& candidate) {
      return candidate.kind == one.kind && candidate.state == one.state;
    });
    if (fault == kGatewayFaults.end() || one.position == "off") continue;
    const std::string target = one.name.substr(0, one.name.rfind('@'));
    const std::string id = fmt::format("gateway/{}/{}", one.kind, target);
    if (std::ranges::count(found, id, &dashboard::Problem::id) > 0) continue;
    found.push_back({.id = id,
                     .severity = fault->severity,
                     .title = fmt::format("{}{}{}", fault->title_start, target, fault->title_end),
                     .cause = one_line(one.reason),
                     .link = "#/gateway/mechanisms?kind=" + one.kind,
                     .link_text = "Show the gateway"});
    if (std::ranges::count(kUpstreamMechanisms, one.kind) == 0) continue;
    found.back().role = dashboard::Role::kEffect;
    found.back().about = target;
  }
  return found;
}

void GatewayRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/gateway/routes", [this](const http::Request&) { return list_routes(); });
  routes.get("/api/gateway/mechanisms", [this](http::Request request) { return mechanisms(std::move(request)); });
  routes.post("/api/gateway/switch", [this](http::Request request) { return set_switch(std::move(request)); });
}

Task<http::Response> GatewayRoutes::list_routes() { co_return json_text_reply(to_json(co_await admin_.routes())); }

Task<http::Response> GatewayRoutes::mechanisms(http::Request request) {
  gateway::SwitchRequest filter = co_await http::parse_query<gateway::SwitchRequest>(request);
  // A GET must not change anything.
  filter.position.clear();
  co_return json_text_reply(to_json(co_await admin_.switch_and_list(std::move(filter))));
}

Task<http::Response> GatewayRoutes::set_switch(http::Request request) {
  const auto change = co_await read_change<gateway::SwitchRequest>(request);
  if (change.kind.empty() || change.position.empty()) {
    co_return invalid_field(change.kind.empty() ? "kind" : "position", "is required");
  }
  const gateway::MechanismStates states = co_await admin_.switch_and_list(change);
  co_return dashboard::describe_change(json_text_reply(to_json(states)),
                                       fmt::format("set the gateway's {} of {} to {}", change.kind,
                                                   change.name.empty() ? "everything" : change.name, change.position));
}

Task<Problems> GatewayRoutes::problems() {
  const gateway::MechanismStates states = co_await admin_.switch_and_list({});
  co_return gateway_problems(states.mechanisms);
}

}  // namespace skerry::platform
