// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/project/project_routes.h"

#include <memory>
#include <ranges>
#include <utility>

#include "skerry/async/scope.h"
#include "skerry/discovery/rest_paths.h"
#include "skerry/http/router.h"
#include "skerry/net/tls.h"
#include "skerry/telemetry/log.h"

namespace skerry::cmd {
namespace {

using platform::gateway::Route;

Route route_of(const RouteEntry& entry) {
  Route route{.path_prefix = entry.path_prefix, .methods = entry.methods, .service = entry.service, .url = entry.url};
  const RouteProtocol usual = entry.url.empty() ? RouteProtocol::kHttp2 : RouteProtocol::kHttp1;
  if (entry.protocol.value_or(usual) == RouteProtocol::kHttp1) route.protocol = http::Protocol::kHttp1;
  if (entry.deadline_ms) route.deadline = std::chrono::milliseconds(*entry.deadline_ms);
  return route;
}

/// Maps "GET /api/users/{user_id}" to a route with the prefix "/api/users".
Route rest_route_of(const RouteEntry& entry, std::string_view rest_path) {
  Route route = route_of(entry);
  const std::string_view method = rest_path.substr(0, rest_path.find(' '));
  const std::string_view pattern = rest_path.substr(std::min(method.size() + 1, rest_path.size()));
  if (method != http::kAnyMethod) route.methods = {std::string(method)};
  route.path_prefix = pattern.substr(0, pattern.find('{'));
  route.optional = true;
  return route;
}

std::set<std::string, std::less<>> rest_paths_of(const discovery::Endpoints& endpoints) {
  std::set<std::string, std::less<>> paths;
  for (const auto& endpoint : endpoints.all()) {
    const auto& metadata = endpoint->instance().metadata;
    const auto told = metadata.find(std::string(kRestPathsKey));
    if (told == metadata.end()) continue;
    for (const auto path : std::views::split(told->second, kRestPathsSeparator))
      paths.emplace(path.begin(), path.end());
  }
  return paths;
}

}  // namespace

std::vector<Route> routes_of(const GatewayEntry& gateway, const RestPaths& told) {
  std::vector<Route> routes;
  for (const RouteEntry& entry : gateway.routes) {
    if (!entry.path_prefix.empty()) routes.push_back(route_of(entry));
  }
  for (const RouteEntry& entry : gateway.routes) {
    const auto paths = told.find(entry.service);
    if (!entry.path_prefix.empty() || paths == told.end()) continue;
    for (const std::string& path : paths->second) routes.push_back(rest_route_of(entry, path));
  }
  return routes;
}

Task<> follow_rest_paths(platform::gateway::Gateway* gateway, const GatewayEntry* entry,
                         discovery::Directory* directory) {
  RestPaths told;
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (const RouteEntry& route : entry->routes) {
      if (!route.path_prefix.empty()) continue;
      scope.go([&]() -> Task<> {
        const Live<discovery::Endpoints> live = directory->endpoints(route.service);
        Live<discovery::Endpoints>::Watcher watcher = live.watch();
        for (auto endpoints = live.get();; endpoints = co_await watcher.changed()) {
          std::set<std::string, std::less<>> paths = rest_paths_of(*endpoints);
          if (paths.empty() || paths == told[route.service]) continue;
          told[route.service] = std::move(paths);
          const Result<> changed = gateway->set_routes(routes_of(*entry, told));
          if (!changed)
            log::error("gateway route update failed, keeping the previous routes",
                       {{"error", changed.error().message()}});
        }
      });
    }
    co_return;
  });
}

Result<http::ServerOptions> server_options_of(const GatewayEntry& gateway) {
  http::ServerOptions options{.max_body_bytes = gateway.max_body_bytes};
  if (gateway.idle_timeout_ms) options.idle_timeout = std::chrono::milliseconds(*gateway.idle_timeout_ms);
  if (!gateway.tls) return options;
  Result<std::shared_ptr<net::TlsServer>> tls = net::TlsServer::make(
      {.certificates = {{.chain = gateway.tls->cert, .key = gateway.tls->key}}, .client_ca = gateway.tls->client_ca});
  if (!tls) return fail(std::move(tls).error().annotate("gateway.tls"));
  options.tls = *std::move(tls);
  return options;
}

Result<platform::gateway::GatewayOptions> gateway_options_of(const GatewayEntry& gateway) {
  Result<http::ServerOptions> server = server_options_of(gateway);
  if (!server) return fail(std::move(server));
  platform::gateway::GatewayOptions options;
  options.routes = routes_of(gateway);
  options.server = *std::move(server);
  options.openapi = gateway.openapi;
  if (gateway.stream_idle_timeout_ms) {
    options.limits.max_response_silence = std::chrono::milliseconds(*gateway.stream_idle_timeout_ms);
  }
  auto proxies = platform::gateway::TrustedProxies::parse(gateway.trusted_proxies);
  if (!proxies) return fail(std::move(proxies));
  options.trusted_proxies = *std::move(proxies);
  return options;
}

}  // namespace skerry::cmd
