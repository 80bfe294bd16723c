// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/tcp/tcp_routes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/stage/feature.h"
#include "platform/gateway/tls/tls_settings.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::gateway {
namespace {

/// The limit of DNS. It bounds the search for a wildcard host.
constexpr std::size_t kMaxPassedHostBytes = 255;

std::string key_of_host(std::string_view host) { return lower_case(host.substr(host.starts_with('*') ? 1 : 0)); }

bool is_tcp_listener(const Setup& setup, const std::string& name) {
  const auto& listeners = setup.settings<ListenerKeys>().listeners;
  return listeners.contains(name) && listeners.at(name).tcp;
}

bool leads_back_to(const net::HostPort& listener, std::string_view url) {
  const Result<net::HostPort> target = net::HostPort::parse(url.substr(std::min(url.size(), kTcpScheme.size())));
  if (!target || target->port != listener.port) return false;
  const bool takes_all = listener.host == "0.0.0.0" || listener.host == "::";
  return target->host == listener.host || (takes_all && (target->host == "localhost" || target->host == "127.0.0.1"));
}

Result<> check_listener_of(const Setup& setup, const TcpRouteSettings& route) {
  const DryRun& dry_run = setup.settings<DryRun>();
  const bool is_main = route.listener == kMainListener;
  if (!is_main && dry_run.unknown_keys.contains("listeners")) return {};
  const auto& listeners = setup.settings<ListenerKeys>().listeners;
  if (!is_main && !listeners.contains(route.listener)) {
    return fail(Error::invalid_argument(
        "there is no listener \"{}\"; add it to gateway.listeners, which needs a restart", route.listener));
  }
  if (!is_main && leads_back_to(listeners.at(route.listener).address, route.url))
    return fail(Error::invalid_argument("the url is the route's own listener; give the listener another port"));
  if (is_tcp_listener(setup, route.listener)) return {};
  const bool has_tls =
      setup.settings<TlsKeys>().tls || setup.options().server.tls || dry_run.unknown_keys.contains("tls");
  if (is_main ? !has_tls : !listeners.at(route.listener).tls)
    return fail(Error::invalid_argument(
        "the listener {} serves plain HTTP; name one that has `tcp: true`, or set gateway.tls", route.listener));
  if (route.hosts.empty())
    return fail(
        Error::invalid_argument("the listener {} also serves HTTPS; add the hosts to pass through", route.listener));
  return {};
}

Result<> check_access_of(const Setup& setup, const TcpRouteSettings& route) {
  if (route.addresses.allowed || setup.settings<GatewayAuthKeys>().default_access != DefaultAccess::kDeny) return {};
  return fail(Error::invalid_argument(
      "default_access is deny, and a TCP route has no auth; add allow_addresses, with \"::/0\" for everybody"));
}

/// Browsers reuse a connection for every host that its certificate covers, and open a new one after a 421.
class PassedHostStage final : public Stage {
 public:
  explicit PassedHostStage(std::shared_ptr<const TcpRoutes> routes) : routes_(std::move(routes)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const http::Request& request = context->request;
    if (!request.connection || !request.connection->tls) return next(context);
    const auto route = routes_->find(context->listener, lower_case(host_name(request.authority)));
    if (!route) return next(context);
    return respond_with(
        http::http_error(421, "a TCP route passes this host through; open a new connection with its name"));
  }

 private:
  const std::shared_ptr<const TcpRoutes> routes_;
};

Result<StagePtr> make_passed_host_stage(Setup& setup) {
  const auto has_own_port = [&](const TcpRouteSettings& route) { return is_tcp_listener(setup, route.listener); };
  if (std::ranges::all_of(setup.settings<TcpKeys>().routes, has_own_port)) return nullptr;
  Result<std::shared_ptr<const TcpRoutes>> routes = TcpRoutes::of(setup);
  if (!routes) return fail(std::move(routes));
  return std::make_shared<PassedHostStage>(*std::move(routes));
}

std::shared_ptr<const TcpRoute> make_tcp_route(Setup& setup, const TcpRouteSettings& settings) {
  Route target{.service = settings.service, .url = settings.url};
  if (!target.url.empty()) target.protocol = http::Protocol::kHttp1;
  return std::make_shared<const TcpRoute>(
      settings, Upstream::of(setup, target), setup.options().limits.max_attempts,
      setup.component<OpenConnections>(settings.name, [] { return std::make_shared<OpenConnections>(); }));
}

}  // namespace

Result<std::shared_ptr<const TcpRoutes>> TcpRoutes::of(Setup& setup) {
  auto routes = std::make_shared<TcpRoutes>();
  std::set<std::string_view> names;
  for (const TcpRouteSettings& settings : setup.settings<TcpKeys>().routes) {
    Result<> added = check_listener_of(setup, settings);
    if (added) added = check_access_of(setup, settings);
    if (added) added = routes->add(make_tcp_route(setup, settings));
    if (added && !names.insert(settings.name).second)
      added = fail(Error::invalid_argument("another one has this name"));
    if (!added) return fail(std::move(added).error().annotate("TCP route " + settings.name));
  }
  for (auto& [listener, hosts] : routes->listeners_) {
    if (is_tcp_listener(setup, listener)) continue;
    // The more specific name wins, whichever kind of route has it.
    for (const Route& route : setup.options().routes) {
      if (!is_served_on(route, listener)) continue;
      for (const std::string& host : route.hosts) hosts.try_emplace(key_of_host(host));
    }
  }
  return routes;
}

Result<> TcpRoutes::add(const std::shared_ptr<const TcpRoute>& route) {
  const TcpRouteSettings& settings = route->settings;
  for (const std::string& host : settings.hosts.empty() ? std::vector<std::string>(1) : settings.hosts) {
    const auto [entry, is_new] = listeners_[settings.listener].try_emplace(key_of_host(host), route);
    if (entry->second == route) continue;
    return fail(Error::invalid_argument("{} already takes {} on this listener; give each its own hosts",
                                        entry->second->settings.name, host.empty() ? "all other connections" : host));
  }
  return {};
}

bool TcpRoutes::has_hosts(std::string_view listener) const {
  const auto hosts = listeners_.find(listener);
  return hosts != listeners_.end() && !hosts->second.rbegin()->first.empty();
}

std::shared_ptr<const TcpRoute> TcpRoutes::find(std::string_view listener, std::string_view host) const {
  const auto hosts = listeners_.find(listener);
  if (hosts == listeners_.end()) return nullptr;
  host.remove_prefix(host.size() - std::min(host.size(), kMaxPassedHostBytes));
  for (;; host.remove_prefix(std::min(host.find('.', 1), host.size()))) {
    if (const auto found = hosts->second.find(host); found != hosts->second.end()) return found->second;
    if (host.empty()) return nullptr;
  }
}

Feature tcp_feature() { return {.gateway_settings = section<TcpKeys>, .gateway_stage = make_passed_host_stage}; }

}  // namespace skerry::platform::gateway
