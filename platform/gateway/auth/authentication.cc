// SPDX-License-Identifier: Apache-2.0
//
// Identifies the caller with the route's providers and tells the upstream who it is. Also serves the paths of logins.
#include <algorithm>
#include <set>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/auth/credential_places.h"
#include "platform/gateway/auth/oidc_login.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/stage/feature.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/base/internal/text.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kAuthProviderHeader = "x-skerry-auth-provider";

struct AuthenticationStage final : Stage {
  struct Entry {
    std::string name;
    std::shared_ptr<AuthProvider> provider;
    const ProviderSettings* settings;
  };

  explicit AuthenticationStage(telemetry::Metrics& metrics)
      : failures(metrics.counters("gateway_auth_failures_total", "Requests that could not be authenticated",
                                  {"route", "reason"})) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    http::Headers& headers = context->request.headers;
    AuthReply reply;
    std::optional<Error> error;
    for (const Entry& entry : entries) {
      Task<auth::IdentityPtr> checking = entry.settings->also_from ? authenticate_from_places(&entry, context, &reply)
                                                                   : entry.provider->authenticate(context, &reply);
      Result<auth::IdentityPtr> identity = co_await std::move(checking).result();
      if (!identity) {
        // An outage outranks a rejection: the credentials may be meant for the provider that is unavailable.
        if (!error || identity.error().code() != Code::kUnauthenticated) error = identity.error();
      } else if (*identity) {
        context->identity = *std::move(identity);
        entry.provider->remove_credentials(headers);
        headers.add_validated(kAuthProviderHeader, entry.name);
        auth::add_identity_headers(headers, *context->identity, entry.settings->forward_claims);
        break;
      }
    }
    if (!context->identity && (error || !admits_anonymous))
      co_return co_await refuse(context, std::move(error), &reply);
    // Another provider may have accepted the request, and services log their URLs.
    for (const Entry& entry : entries) {
      if (entry.settings->also_from) remove_query_credential(*entry.settings->also_from, context->request);
    }
    if (hides_login_cookies) remove_login_cookies(headers);
    if (reply.headers.empty() && reply.websocket_protocol.empty()) co_return co_await next(context);
    http::Response response = co_await next.respond(context);
    for (const auto [name, value] : reply.headers) response.headers.add_validated(name, value);
    if (reply.is_private) {
      for (const char* name : {"cache-control", "cdn-cache-control", "surrogate-control"})
        response.headers.remove(name);
      response.headers.add_validated("cache-control", "no-store");
    }
    if (response.upgrade && !reply.websocket_protocol.empty() && !response.headers.contains("sec-websocket-protocol"))
      (void)response.headers.add("sec-websocket-protocol", reply.websocket_protocol);
    co_return std::move(response);
  }

  /// Unless the provider accepts the request, the next one finds it as it was.
  static Task<auth::IdentityPtr> authenticate_from_places(const Entry* entry, RequestContext* context,
                                                          AuthReply* reply) {
    http::RequestHead& head = context->request;
    http::RequestHead original = head;
    Result<std::string> protocol =
        gather_credential(*entry->settings->also_from, credential_source_of(entry->name, *entry->settings), head);
    Result<auth::IdentityPtr> identity = auth::IdentityPtr();
    if (protocol) identity = co_await entry->provider->authenticate(context, reply).result();
    if (identity && *identity) {
      reply->websocket_protocol = *std::move(protocol);
      co_return *std::move(identity);
    }
    head = std::move(original);
    if (!protocol) co_return std::move(protocol).error();
    co_return co_await std::move(identity);
  }

  Task<http::Response> refuse(RequestContext* context, std::optional<Error> error, AuthReply* reply) const {
    const std::string_view reason = !error ? "missing" : http_status(error->code()) <= 403 ? "invalid" : "unavailable";
    failures.with({context->route->name, reason}).increment();
    if (reply->refusal) co_return *std::move(reply->refusal);
    if (error && error->code() != Code::kUnauthenticated) co_return *std::move(error);
    if (!error && login && is_page_navigation(context->request)) co_return co_await login->start(context);
    std::string expected;
    for (const Entry& entry : entries)
      expected.append(expected.empty() ? "" : " or ").append(entry.provider->expected());
    http::Response response = context->error_response(
        error.value_or(Error::unauthenticated("authentication is required; send {}", expected)));
    for (const Entry& entry : entries) {
      const std::string challenge = entry.provider->challenge(error.has_value());
      if (!challenge.empty()) response.headers.add_validated("www-authenticate", challenge);
    }
    co_return std::move(response);
  }

  std::vector<Entry> entries;
  std::shared_ptr<OidcLogin> login;
  bool admits_anonymous = false;
  bool hides_login_cookies = false;
  telemetry::CounterFamily failures;
};

Result<StagePtr> make_authentication_stage(Setup& setup, const Route& route) {
  const auto& providers = setup.settings<GatewayAuthKeys>().providers;
  const RouteAuth wanted = route.settings.get<RouteAuthKeys>().auth.value_or(RouteAuth());
  // Browsers send the session to public routes too, whose upstreams must not receive it.
  const bool has_logins =
      std::ranges::any_of(providers, [](const auto& entry) { return entry.second.oidc.has_value(); });
  if (wanted.any_of.empty() && !has_logins) return nullptr;
  auto stage = std::make_shared<AuthenticationStage>(setup.metrics());
  stage->admits_anonymous = wanted.optional || wanted.any_of.empty();
  stage->hides_login_cookies = has_logins;
  for (const std::string& name : wanted.any_of) {
    const auto found = providers.find(name);
    if (found == providers.end())
      return fail(Error::invalid_argument("auth: unknown provider \"{}\"; define it in gateway.auth", name));
    auto provider = auth_provider(setup, name, found->second);
    if (!provider) return fail(std::move(provider));
    if (!stage->login) stage->login = std::dynamic_pointer_cast<OidcLogin>(*provider);
    stage->entries.push_back({name, *std::move(provider), &found->second});
  }
  return stage;
}

/// Where a login is at home, besides the hosts of its callbacks. A proxy may know the site under another name.
struct LoginSite {
  std::shared_ptr<OidcLogin> login;
  /// Of the routes that use the login. An empty name stands for a route without hosts.
  std::set<std::string> hosts = {};

  bool takes(const RequestContext& context) const {
    if (context.route == nullptr || hosts.empty() || login->has_callback_on(context.request)) return true;
    if (context.route->hosts.empty() && hosts.contains("")) return true;
    const std::string host = lower_case(host_name(context.request.authority));
    return std::ranges::any_of(hosts, [&](std::string_view own) {
      return own == host || (own.starts_with('*') && host.ends_with(own.substr(1)));
    });
  }
};

LoginSite site_of(const std::string& provider, std::shared_ptr<OidcLogin> login, const std::vector<Route>& routes) {
  LoginSite site{std::move(login)};
  for (const Route& route : routes) {
    const std::optional<RouteAuth>& auth = route.settings.get<RouteAuthKeys>().auth;
    if (!auth || std::ranges::count(auth->any_of, provider) == 0) continue;
    if (route.hosts.empty()) site.hosts.emplace();
    for (const std::string& host : route.hosts) site.hosts.insert(lower_case(host));
  }
  return site;
}

struct LoginPathsStage final : Stage {
  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const auto found = logins.find(context->request.path());
    if (found == logins.end() || !found->second.takes(*context)) return next(context);
    const auto& [path, site] = *found;
    context->request.set_route(path);
    return path == site.login->callback_path() ? site.login->finish(context) : site.login->log_out(context);
  }

  /// By callback and logout path.
  std::map<std::string, LoginSite, std::less<>> logins;
};

Result<StagePtr> make_login_paths_stage(Setup& setup) {
  auto stage = std::make_shared<LoginPathsStage>();
  for (const auto& [name, settings] : setup.settings<GatewayAuthKeys>().providers) {
    // This also validates the providers that no route uses.
    auto provider = auth_provider(setup, name, settings);
    if (!provider) return fail(std::move(provider));
    const auto login = std::dynamic_pointer_cast<OidcLogin>(*provider);
    if (!login) continue;
    for (const std::string& path : {login->callback_path(), settings.oidc->logout_path}) {
      if (path == "/" || !stage->logins.emplace(path, site_of(name, login, setup.options().routes)).second) {
        return fail(Error::invalid_argument(
            "gateway.auth.{}: the path {} is taken; give redirect_url and logout_path their own", name, path));
      }
    }
  }
  if (stage->logins.empty()) return nullptr;
  return stage;
}

}  // namespace

Feature authentication_feature() {
  return {.gateway_settings = section<GatewayAuthKeys>,
          .route_settings = section<RouteAuthKeys>,
          .gateway_stage = make_login_paths_stage,
          .route_stage = make_authentication_stage};
}

}  // namespace skerry::platform::gateway
