// SPDX-License-Identifier: Apache-2.0
//
// The settings of the listeners, the redirect to HTTPS, and routes that only some listeners serve.
#include <algorithm>
#include <set>

#include "platform/gateway/listener_keys.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/stage/feature.h"
#include "platform/gateway/stage/range_checks.h"
#include "platform/settings/failed_checks.h"
#include "platform/settings/objection.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kMaxListeners = 64;

Result<> configure_listener(const Sections& settings, http::ServerOptions& server) {
  if (const auto& proxy_protocol = settings.get<ListenerKeys>().proxy_protocol) {
    server.expects_proxy_header = [peers = *TrustedProxies::parse(proxy_protocol->from)](const net::Address& peer) {
      return peers.contains(peer.ip());
    };
  }
  return {};
}

class HttpsRedirectStage final : public Stage {
 public:
  explicit HttpsRedirectStage(const ListenerKeys& keys) : keys_(keys) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const ListenerSettings* listener = keys_.redirects(*context);
    if (listener == nullptr) return next(context);
    const http::Request& request = context->request;
    const std::string port = listener->https_port == 443 ? "" : fmt::format(":{}", listener->https_port);
    const std::string location = fmt::format("https://{}{}{}", host_name(request.authority), port, request.target);
    http::Response response(308);
    if (request.authority.empty() || !request.target.starts_with('/') || !response.headers.add("location", location))
      return respond_with(Error::invalid_argument("this port only redirects to https, which needs a host and a path"));
    return respond_with(std::move(response));
  }

 private:
  const ListenerKeys& keys_;
};

Result<StagePtr> make_https_redirect_stage(Setup& setup) {
  const auto& keys = setup.settings<ListenerKeys>();
  if (std::ranges::none_of(keys.listeners, [](const auto& entry) { return entry.second.redirect_to_https; }))
    return nullptr;
  return std::make_shared<HttpsRedirectStage>(keys);
}

class ListenerFilterStage final : public Stage {
 public:
  explicit ListenerFilterStage(const std::vector<std::string>& names) : names_(names) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    if (std::ranges::count(names_, context->listener) > 0) return next(context);
    return respond_with(http::http_error(404, "no route for {} {}", context->request.method, context->request.path()));
  }

 private:
  const std::vector<std::string>& names_;
};

Result<StagePtr> make_listener_filter_stage(Setup& setup, const Route& route) {
  const auto& names = route.settings.get<RouteListenerKeys>().names;
  if (!names) return nullptr;
  for (const std::string& name : *names) {
    const auto& listeners = setup.settings<ListenerKeys>().listeners;
    if (listeners.contains(name) && listeners.at(name).tcp)
      return fail(invalid_field("listeners", fmt::format("{} serves only tcp_routes; name an HTTP listener", name)));
    if (name == kMainListener || listeners.contains(name) ||
        setup.settings<DryRun>().unknown_keys.contains("listeners"))
      continue;
    return fail(invalid_field(
        "listeners",
        fmt::format("there is no listener \"{}\"; add it to gateway.listeners, which needs a restart", name)));
  }
  return std::make_shared<ListenerFilterStage>(*names);
}

}  // namespace

void RouteListenerKeys::declare(Fields& fields) {
  if (fields.add("listeners", names,
                 "Only these listeners serve the route. The first is `main`. On others, its requests go to the next "
                 "route, or get 404 if that could have the same server or both serve files. A `url` could be any "
                 "service, or any other `url` with its port.") &&
      names->empty())
    fields.refuse("listeners", "name at least one listener");
  if (fields.removes_default("listeners"))
    object_to(fields, "listeners", "listeners has no value, which opens the route on all of them; list them");
}

bool is_served_on(const Route& route, std::string_view listener) {
  return route.settings.get<RouteListenerKeys>().has(listener);
}

void ListenerSettings::declare(Fields& fields) {
  fields.required(
      "address", address,
      "Such as `0.0.0.0:80` or `[::]:80`. The latter also takes IPv4, unless another listener has that port.");
  fields.add("tls", tls, "Serves HTTPS, with the settings of the main listener.");
  fields.add("tcp", tcp, "Serves `tcp_routes` instead of HTTP.");
  fields.add("redirect_to_https", redirect_to_https,
             "Answers every request with a redirect, except ACME's challenges.");
  add_in_range(fields, "https_port", https_port, 1, 65'535, "The port in that redirect.");
}

Result<> ListenerSettings::validate() const {
  FailedChecks failed;
  if (address.is_unix())
    failed.refuse("address", "expected host:port; only the main listener can be a Unix domain socket");
  if (tls && redirect_to_https)
    failed.refuse("redirect_to_https", "this listener serves HTTPS; remove one of the keys");
  if (tcp && (tls || redirect_to_https))
    failed.refuse("tcp", "such a listener passes bytes on unread, also TLS; remove tls and redirect_to_https");
  return failed.result();
}

void ProxyProtocolSettings::declare(Fields& fields) {
  fields.required("from", from,
                  "The load balancers' addresses or CIDR ranges. They must send the header. Without it, the connection "
                  "is closed and counts in `proxy_protocol_errors_total`. Extensions of up to 4 KiB are skipped.");
}

Result<> ProxyProtocolSettings::validate() const {
  if (from.empty()) return fail(invalid_field("from", "list at least one address or CIDR range"));
  const Result<TrustedProxies> peers = TrustedProxies::parse(from);
  if (!peers) return fail(invalid_field("from", peers.error().message()));
  return {};
}

void ListenerKeys::declare(Fields& fields) {
  fields.add("listeners", listeners, "Further ports by name, besides the main one from `--listen`.");
  if (listeners.contains(std::string(kMainListener)))
    fields.refuse("listeners", "main is the listener from --listen; choose another name");
  if (listeners.size() > kMaxListeners)
    fields.refuse("listeners", fmt::format("at most {} are allowed", kMaxListeners));
  std::set<net::HostPort> taken;
  for (const auto& [name, listener] : listeners) {
    if (listener.address.port != 0 && !taken.insert(listener.address).second)
      fields.refuse("listeners", fmt::format("{} has the address of another listener; give each its own port", name));
  }
  fields.add("proxy_protocol", proxy_protocol, "Takes the client's address from a PROXY header, version 1 or 2.");
}

const ListenerSettings* ListenerKeys::redirects(const RequestContext& context) const {
  for (const auto& [name, listener] : listeners) {
    if (listener.redirect_to_https && name == context.listener && context.client_scheme() != "https") return &listener;
  }
  return nullptr;
}

Feature listener_feature() {
  return {.gateway_settings = section<ListenerKeys>,
          .route_settings = section<RouteListenerKeys>,
          .gateway_stage = make_https_redirect_stage,
          .route_stage = make_listener_filter_stage,
          .listener = configure_listener};
}

}  // namespace skerry::platform::gateway
