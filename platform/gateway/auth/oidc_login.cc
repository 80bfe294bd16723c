// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/oidc_login.h"

#include <algorithm>
#include <utility>

#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/text.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::chrono::seconds kLoginTimeout{600};
/// After a login from a longer target, the browser returns to "/". Providers limit the length of the state.
constexpr std::size_t kMaxReturnTargetBytes = 2048;
constexpr std::size_t kMaxStateTargetBytes = 256;
constexpr std::string_view kStateNoteName = "state";

struct PendingLogin {
  std::int64_t expires = 0;
  std::string verifier, nonce, target;
};
BOOST_DESCRIBE_STRUCT(PendingLogin, (), (expires, verifier, nonce, target))

/// Every identity of an OidcLogin is one of these.
struct SessionIdentity : auth::Identity {
  std::string access_token;
};

std::string random_login_value() { return auth::internal::base64url_encode(auth::internal::random_bytes()); }

std::string return_target(std::string_view target, std::size_t max_bytes) {
  return std::string(target.starts_with('/') && target.size() <= max_bytes ? target : "/");
}

/// Until when a session is served although the provider cannot refresh it. An expired token is of no use upstream.
std::int64_t end_of_grace(const LoginSession& session) {
  constexpr std::chrono::seconds kMaxRefreshDelay = std::chrono::hours(1);
  const std::int64_t end = session.access_expires.value_or(session.expires);
  return std::min(end, session.refresh_at.value_or(end) + kMaxRefreshDelay.count());
}

Result<http::Response> login_redirect(std::string_view location) {
  http::Response response(303);
  response.headers.add_validated("cache-control", "no-store");
  if (Result<> added = response.headers.add("location", location); !added) return fail(std::move(added));
  return response;
}

}  // namespace

OidcLogin::OidcLogin(std::string name, const OidcSettings& settings, const auth::ProviderConnection& connection,
                     std::size_t max_header_bytes)
    : name_(std::move(name)),
      client_(std::make_shared<OidcClient>(settings, connection)),
      settings_(client_->settings()),
      origins_{*http::Uri::parse(settings.redirect_url)},
      cookies_(name_, settings, max_header_bytes),
      refresher_(std::make_shared<SessionRefresher>(client_)) {
  const std::string callback = origins_.front().target();
  for (const std::string& origin : settings.other_origins)
    origins_.push_back(*http::Uri::parse(origin)->resolve(callback));
}

Task<auth::IdentityPtr> OidcLogin::authenticate(RequestContext* context, AuthReply* reply) {
  const std::string sealed = cookies_.sealed_session(context->request);
  if (sealed.empty()) co_return auth::IdentityPtr();
  co_await check_origin(context->request);
  auth::IdentityPtr identity = sessions_.find(sealed);
  if (!identity) identity = co_await resume(context, reply, sealed);
  if (identity && settings_.pass_access_token) {
    co_await context->request.headers.set("authorization",
                                          "Bearer " + static_cast<const SessionIdentity&>(*identity).access_token);
  }
  co_return std::move(identity);
}

Task<auth::IdentityPtr> OidcLogin::resume(RequestContext* context, AuthReply* reply, std::string sealed) {
  std::optional<LoginSession> session = cookies_.open_session(sealed);
  // The setting may be newer than the session.
  if (!session || (settings_.pass_access_token && !session->access_token)) co_return auth::IdentityPtr();
  if (refresher_->has_ended(*session)) co_return auth::IdentityPtr();
  refresher_->note_seen(*session);
  if (!settings_.refresh) session->refresh_at.reset();
  if (!settings_.pass_access_token) session->access_expires.reset();
  const std::int64_t valid_until = std::min({session->expires, session->refresh_at.value_or(session->expires),
                                             session->access_expires.value_or(session->expires)});
  const bool is_due = valid_until <= login_time();
  if (is_due && !session->refresh_at) co_return auth::IdentityPtr();
  if (is_due) {
    Result<LoginSession> renewed = co_await refresher_->refresh(*session).result();
    if (!renewed && renewed.error().code() == Code::kUnauthenticated) co_return auth::IdentityPtr();
    if (!renewed && end_of_grace(*session) <= login_time()) co_return std::move(renewed).error();
    if (renewed) {
      session = *std::move(renewed);
      http::Response carrier;
      co_await cookies_.set_session(context->request, carrier, *session);
      for (const auto [name, value] : carrier.headers) reply->headers.add_validated(name, value);
      reply->is_private = true;
    }
  }
  Result<auth::Identity> made =
      auth::make_identity(auth::Claims(session->claims.begin(), session->claims.end()), settings_.claim_names);
  if (!made) co_return auth::IdentityPtr();
  auth::IdentityPtr identity =
      std::make_shared<const SessionIdentity>(SessionIdentity{*std::move(made), session->access_token.value_or("")});
  if (!is_due) sessions_.put(sealed, identity, std::chrono::system_clock::from_time_t(valid_until));
  co_return std::move(identity);
}

void OidcLogin::report(std::vector<MechanismState>& states) const {
  if (!settings_.refresh) return;
  const std::string outage = refresher_->outage();
  states.push_back({.kind = "oidc", .name = name_, .state = outage.empty() ? "ok" : "failing", .reason = outage});
}

Task<http::Response> OidcLogin::start(RequestContext* context) {
  const std::string_view target = context->client_target();
  // The callback needs the target to start again if it does not get this response's cookie: it may be on another host,
  // and the cookie may have expired or made room for those of other tabs.
  std::string note = '.' + cookies_.seal(kStateNoteName, return_target(target, kMaxStateTargetBytes));
  return redirect_to_provider(context, return_target(target, kMaxReturnTargetBytes), std::move(note));
}

Task<http::Response> OidcLogin::redirect_to_provider(RequestContext* context, std::string target, std::string note) {
  const auth::ProviderMetadata urls = co_await client_->endpoints();
  const std::string state = random_login_value();
  const PendingLogin login{.expires = login_time() + kLoginTimeout.count(),
                           .verifier = random_login_value(),
                           .nonce = random_login_value(),
                           .target = std::move(target)};
  std::string location =
      http::add_query(urls.authorization_endpoint,
                      {{"response_type", "code"},
                       {"client_id", settings_.client_id},
                       {"redirect_uri", redirect_url_of(context->request)},
                       {"scope", auth::internal::join_words(settings_.scopes)},
                       {"state", state + note},
                       {"nonce", login.nonce},
                       {"code_challenge", auth::internal::base64url_encode(auth::internal::sha256(login.verifier))},
                       {"code_challenge_method", "S256"}});
  for (const auto& [name, value] : settings_.parameters)
    location = http::add_query(std::move(location), {{name, value}});
  http::Response response = co_await login_redirect(location);
  co_await cookies_.set_pending(context->request, response, state, to_json(login), kLoginTimeout);
  co_return std::move(response);
}

Task<http::Response> OidcLogin::finish(RequestContext* context) {
  const http::Request& request = context->request;
  const std::string origin = origin_of(request);
  const http::Query query = co_await http::Query::parse(request.query());
  std::string_view note = query.get("state").value_or("");
  const std::string_view state = take_until(note, '.');
  const Result<PendingLogin> login = parse_json<PendingLogin>(cookies_.pending(request, state));
  const std::string code(query.get("code").value_or(""));
  if (std::string target = login ? "" : cookies_.unseal(kStateNoteName, note); !target.empty() && !code.empty())
    co_return co_await redirect_to_provider(context, std::move(target), "");
  if (!login || login->expires <= login_time())
    co_return Error::unauthenticated("this login has expired or was started elsewhere; start again at {}", origin);
  // RFC 9207: a code from another provider must not be sent to this one.
  const std::string_view issuer = query.get("iss").value_or(settings_.issuer);
  if (issuer != settings_.issuer && !auth::internal::is_listed(settings_.other_issuers, issuer))
    co_return Error::unauthenticated("the login response is from another issuer");
  if (code.empty()) {
    co_return Error::permission_denied("the identity provider refused the login: {:.64}",
                                       http::percent_encode(query.get("error").value_or("no_code")));
  }
  Result<LoginSession> session =
      co_await client_->redeem(code, redirect_url_of(request), login->verifier, login->nonce).result();
  if (!session && session.error().code() == Code::kUnauthenticated)
    co_return Error::unauthenticated("{}; start again at {}", session.error().message(), origin);
  if (!session) co_return std::move(session).error();
  if (settings_.pass_access_token && !session->access_token)
    co_return Error::unavailable("the identity provider sent no access token, which pass_access_token needs");
  if (settings_.refresh) session->id = random_login_value();
  // The configured origin comes first, so a target such as //other.example cannot lead to another site.
  http::Response response = co_await login_redirect(origin + login->target);
  co_await cookies_.set_session(request, response, *session);
  co_await cookies_.delete_pending(response, state);
  co_return std::move(response);
}

Task<http::Response> OidcLogin::log_out(RequestContext* context) {
  const http::Request& request = context->request;
  if (request.method != "GET" && request.method != "POST") co_return http::method_not_allowed(request, {"GET", "POST"});
  co_await check_origin(request);
  if (request.headers.get("sec-fetch-site") == "cross-site")
    co_return Error::permission_denied("another site cannot end the session");
  std::string location = settings_.post_logout_url.empty() ? origin_of(request) + "/" : settings_.post_logout_url;
  // The local session ends even if the provider is unavailable.
  const Result<auth::ProviderMetadata> urls = co_await client_->endpoints().result();
  const std::optional<LoginSession> session = cookies_.open_session(cookies_.sealed_session(request));
  if (session) refresher_->end(*session);
  const std::string hint = session ? session->id_token.value_or("") : "";
  // A provider that needs the hint would show an error without it.
  if (urls && !urls->end_session_endpoint.empty() && (!settings_.logout_hint || !hint.empty())) {
    location = http::add_query(urls->end_session_endpoint, {{"client_id", settings_.client_id}});
    if (!hint.empty()) location = http::add_query(location, {{"id_token_hint", hint}});
    if (!settings_.post_logout_url.empty())
      location = http::add_query(location, {{"post_logout_redirect_uri", settings_.post_logout_url}});
  }
  http::Response response = co_await login_redirect(location);
  co_await cookies_.delete_session(request, response);
  co_return std::move(response);
}

const http::Uri* OidcLogin::own_callback(const http::Request& request) const {
  const Result<http::Authority> asked = http::Authority::parse(request.authority);
  for (const http::Uri& callback : origins_) {
    if (asked && asked->host == callback.host &&
        asked->port.value_or(http::default_port(callback.scheme)) == callback.port)
      return &callback;
  }
  return nullptr;
}

const http::Uri& OidcLogin::callback_of(const http::Request& request) const {
  const http::Uri* own = origins_.size() > 1 ? own_callback(request) : nullptr;
  return own != nullptr ? *own : origins_.front();
}

std::string OidcLogin::redirect_url_of(const http::Request& request) const {
  // The provider compares it with the registered text.
  const http::Uri& callback = callback_of(request);
  return &callback == &origins_.front() ? settings_.redirect_url : callback.to_string();
}

std::string OidcLogin::origin_of(const http::Request& request) const {
  const http::Uri& callback = callback_of(request);
  return callback.scheme + "://" + callback.authority();
}

// SameSite does not stop sibling subdomains. Browsers send Origin with every unsafe method and WebSocket handshake, but
// replace it with "null" on a page whose referrer policy is no-referrer.
Result<> OidcLogin::check_origin(const http::Request& request) const {
  const std::optional<std::string_view> origin = request.headers.get("origin");
  if (!origin || request.headers.get("sec-fetch-site") == "same-origin" || *origin == origin_of(request) ||
      auth::internal::is_listed(settings_.trusted_origins, *origin))
    return {};
  return fail(Error::permission_denied("another origin cannot use the session unless it is in trusted_origins"));
}

bool is_page_navigation(const http::Request& request) {
  return request.method == "GET" && request.headers.get("accept").value_or("").contains("text/html") &&
         request.headers.get("sec-fetch-mode").value_or("navigate") == "navigate";
}

}  // namespace skerry::platform::gateway
