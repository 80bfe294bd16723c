// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/oidc_login.h"

#include <algorithm>

#include "skerry/auth/internal/claim_positions.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/text.h"
#include "skerry/base/clock.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kLoginCookieMarker = "skerry-auth-";
constexpr std::chrono::seconds kLoginTimeout{600};
/// Per browser. Abandoned logins would otherwise grow the Cookie header until requests fail.
constexpr std::size_t kMaxPendingLogins = 4;
/// After a login from a longer target, the browser returns to "/".
constexpr std::size_t kMaxReturnTargetBytes = 2048;
constexpr std::string_view kIdTokenClaims[] = {"at_hash", "aud", "azp", "c_hash", "exp", "iat", "jti", "nbf", "nonce"};

struct PendingLogin {
  std::int64_t expires = 0;
  std::string verifier, nonce, target;
};
BOOST_DESCRIBE_STRUCT(PendingLogin, (), (expires, verifier, nonce, target))

struct LoginSession {
  std::int64_t expires = 0;
  std::map<std::string, std::vector<std::string>> claims;
};
BOOST_DESCRIBE_STRUCT(LoginSession, (), (expires, claims))

struct TokenResponse {
  std::optional<std::string> id_token, access_token, scope, error;
};
BOOST_DESCRIBE_STRUCT(TokenResponse, (), (id_token, access_token, scope, error))

std::int64_t login_time() { return std::chrono::system_clock::to_time_t(system_now()); }

std::string random_login_value() { return auth::internal::base64url_encode(auth::internal::random_bytes()); }

Result<http::Response> login_redirect(std::string_view location) {
  http::Response response(303);
  response.headers.add_validated("cache-control", "no-store");
  if (Result<> added = response.headers.add("location", location); !added) return fail(std::move(added));
  return response;
}

}  // namespace

std::string session_cookie_name(const std::string& provider, const OidcSettings& settings) {
  // The prefix keeps other subdomains from planting the cookie.
  const bool is_secure = http::Uri::parse(settings.redirect_url)->scheme == "https";
  return fmt::format("{}{}{}", is_secure ? "__Host-" : "", kLoginCookieMarker, provider);
}

OidcLogin::OidcLogin(const std::string& name, OidcSettings settings, const auth::ProviderConnection& connection)
    : settings_(std::move(settings)),
      callback_(*http::Uri::parse(settings_.redirect_url)),
      origin_(callback_.scheme + "://" + callback_.authority()),
      session_cookie_(session_cookie_name(name, settings_)),
      login_cookie_prefix_(session_cookie_ + ".login."),
      id_tokens_(auth::JwtOptions{.rules = {.issuer = settings_.issuer, .audience = settings_.client_id},
                                  .connection = connection}),
      client_(connection) {}

Task<auth::IdentityPtr> OidcLogin::authenticate(RequestContext* context, AuthReply* /*reply*/) {
  const std::optional<std::string_view> sealed = context->request.cookie(session_cookie_);
  if (!sealed) co_return auth::IdentityPtr();
  co_await check_origin(context->request);
  if (auth::IdentityPtr cached = sessions_.find(*sealed)) co_return std::move(cached);
  const Result<LoginSession> session = parse_json<LoginSession>(read_sealed(context->request, session_cookie_));
  if (!session || session->expires <= login_time()) co_return auth::IdentityPtr();
  Result<auth::Identity> made =
      auth::make_identity(auth::Claims(session->claims.begin(), session->claims.end()), settings_.claim_names);
  if (!made) co_return auth::IdentityPtr();
  auth::IdentityPtr identity = std::make_shared<const auth::Identity>(*std::move(made));
  sessions_.put(*sealed, identity, std::chrono::system_clock::from_time_t(session->expires));
  co_return std::move(identity);
}

Task<http::Response> OidcLogin::start(RequestContext* context) {
  const auth::IdentityProvider::Snapshot provider = co_await id_tokens_.provider()->get();
  if (provider->metadata.authorization_endpoint.empty()) {
    co_return client_.report_failure(settings_.issuer, Error::unavailable("the issuer has no authorization_endpoint"));
  }
  const std::string_view target = context->client_target();
  const std::string state = random_login_value();
  const PendingLogin login{
      .expires = login_time() + kLoginTimeout.count(),
      .verifier = random_login_value(),
      .nonce = random_login_value(),
      .target = std::string(target.starts_with('/') && target.size() <= kMaxReturnTargetBytes ? target : "/")};
  const std::string location =
      http::add_query(provider->metadata.authorization_endpoint,
                      {{"response_type", "code"},
                       {"client_id", settings_.client_id},
                       {"redirect_uri", settings_.redirect_url},
                       {"scope", auth::internal::join_words(settings_.scopes)},
                       {"state", state},
                       {"nonce", login.nonce},
                       {"code_challenge", auth::internal::base64url_encode(auth::internal::sha256(login.verifier))},
                       {"code_challenge_method", "S256"}});
  http::Response response = co_await login_redirect(location);
  co_await set_sealed(response, login_cookie_prefix_ + state, to_json(login), kLoginTimeout);
  // Browsers send the oldest cookie first.
  auto pending = http::parse_cookies(context->request.headers);
  std::erase_if(pending, [this](const auto& sent) { return !sent.first.starts_with(login_cookie_prefix_); });
  for (std::size_t i = 0; i + kMaxPendingLogins <= pending.size(); ++i)
    co_await http::delete_cookie(response, cookie(std::string(pending[i].first)));
  co_return std::move(response);
}

Task<http::Response> OidcLogin::finish(RequestContext* context) {
  const http::Query query = co_await http::Query::parse(context->request.query());
  const std::string name = login_cookie_prefix_ + std::string(query.get("state").value_or(""));
  const Result<PendingLogin> login = parse_json<PendingLogin>(read_sealed(context->request, name));
  if (!login || login->expires <= login_time()) {
    co_return Error::unauthenticated("this login has expired or was started elsewhere; start again at {}", origin_);
  }
  // RFC 9207: a code from another provider must not be sent to this one.
  if (query.get("iss").value_or(settings_.issuer) != settings_.issuer)
    co_return Error::unauthenticated("the login response is from another issuer");
  const std::string code(query.get("code").value_or(""));
  if (code.empty()) {
    co_return Error::permission_denied("the identity provider refused the login: {:.64}",
                                       http::percent_encode(query.get("error").value_or("no_code")));
  }
  auth::Claims claims = co_await redeem(code, login->verifier, login->nonce);
  // The configured origin comes first, so a target such as //other.example cannot lead to another site.
  http::Response response = co_await login_redirect(origin_ + login->target);
  co_await set_session(response, std::move(claims));
  co_await http::delete_cookie(response, cookie(name));
  co_return std::move(response);
}

Task<auth::Claims> OidcLogin::redeem(std::string code, std::string verifier, std::string nonce) {
  const auth::IdentityProvider::Snapshot provider = co_await id_tokens_.provider()->get();
  const auth::ProviderMetadata& urls = provider->metadata;
  http::Query form;
  form.add("grant_type", "authorization_code");
  form.add("code", std::move(code));
  form.add("redirect_uri", settings_.redirect_url);
  form.add("code_verifier", std::move(verifier));
  const Result<http::Response> response =
      co_await client_.post(urls.token_endpoint, std::move(form), settings_.client_id, settings_.client_secret.value)
          .result();
  if (!response) co_return client_.report_failure(urls.token_endpoint, response.error());
  const TokenResponse tokens = parse_json<TokenResponse>(response->body.bytes()).value_or(TokenResponse());
  if (tokens.error == "invalid_grant")
    co_return Error::unauthenticated("the login code is invalid or was already used; start again at {}", origin_);
  if (response->status != 200 || !tokens.id_token) {
    co_return client_.report_failure(
        urls.token_endpoint,
        Error::unavailable("status {} without an ID token; check client_id and client_secret", response->status));
  }
  const auth::IdentityPtr user = co_await id_tokens_.verify(*tokens.id_token);
  if (user->claim("nonce") != nonce || (user->claims.contains("azp") && user->claim("azp") != settings_.client_id)) {
    co_return Error::unauthenticated("the ID token belongs to another login; start again at {}", origin_);
  }
  auth::Claims claims = user->claims;
  // An omitted scope means "as requested", but the user can edit the request, so that proves nothing.
  if (tokens.scope) claims["scope"].assign(1, *tokens.scope);
  if (settings_.userinfo) {
    const Result<std::string> text =
        co_await client_.get(urls.userinfo_endpoint, tokens.access_token.value_or("")).result();
    if (!text) co_return client_.report_failure(urls.userinfo_endpoint, text.error());
    auth::Identity profile{.claims = auth::parse_claims(*text).value_or(auth::Claims())};
    if (profile.claim("sub") != user->subject)
      co_return Error::unauthenticated("the UserInfo response does not match the ID token");
    auth::internal::merge_claims(claims, std::move(profile.claims));
  }
  co_return std::move(claims);
}

Result<> OidcLogin::set_session(http::Response& response, auth::Claims claims) const {
  const auth::ClaimNames& names = settings_.claim_names;
  std::erase_if(claims, [&](const auto& claim) {
    const std::string_view name = auth::internal::described_claim(claim.first);
    if (name == names.subject || name == names.scopes || name == names.roles) return false;
    if (settings_.session_claims.empty()) return std::ranges::count(kIdTokenClaims, name) > 0;
    return !auth::internal::is_listed(settings_.session_claims, name);
  });
  // A session without a subject would send the browser back to the login forever.
  if (auto identity = auth::make_identity(claims, names); !identity) return fail(std::move(identity));
  const auto lifetime = std::chrono::ceil<std::chrono::seconds>(settings_.session_lifetime);
  const LoginSession session{.expires = login_time() + lifetime.count(), .claims = {claims.begin(), claims.end()}};
  if (set_sealed(response, session_cookie_, to_json(session), lifetime)) return {};
  return fail(Error::internal("the user's claims do not fit in a cookie; list the needed ones in session_claims"));
}

Task<http::Response> OidcLogin::log_out(RequestContext* context) {
  const http::Request& request = context->request;
  if (request.method != "GET" && request.method != "POST") co_return http::method_not_allowed(request, {"GET", "POST"});
  co_await check_origin(request);
  if (request.headers.get("sec-fetch-site") == "cross-site")
    co_return Error::permission_denied("another site cannot end the session");
  std::string location = settings_.post_logout_url.empty() ? origin_ + "/" : settings_.post_logout_url;
  // The local session ends even if the provider is unavailable.
  const auto provider = co_await id_tokens_.provider()->get().result();
  if (provider && !(*provider)->metadata.end_session_endpoint.empty()) {
    location = http::add_query((*provider)->metadata.end_session_endpoint, {{"client_id", settings_.client_id}});
    if (!settings_.post_logout_url.empty())
      location = http::add_query(location, {{"post_logout_redirect_uri", settings_.post_logout_url}});
  }
  http::Response response = co_await login_redirect(location);
  co_await http::delete_cookie(response, cookie(session_cookie_));
  co_return std::move(response);
}

// SameSite does not stop sibling subdomains. Browsers send Origin with every unsafe method and WebSocket handshake, but
// replace it with "null" on a page whose referrer policy is no-referrer.
Result<> OidcLogin::check_origin(const http::Request& request) const {
  const std::string_view origin = request.headers.get("origin").value_or(origin_);
  if (origin == origin_ || request.headers.get("sec-fetch-site") == "same-origin" ||
      auth::internal::is_listed(settings_.trusted_origins, origin))
    return {};
  return fail(Error::permission_denied("another origin cannot use the session unless it is in trusted_origins"));
}

http::Cookie OidcLogin::cookie(std::string name) const {
  return {.name = std::move(name), .secure = callback_.scheme == "https"};
}

std::string OidcLogin::purpose(const std::string& cookie_name) const {
  return fmt::format("{} {} {}", cookie_name, settings_.issuer, settings_.client_id);
}

Result<> OidcLogin::set_sealed(http::Response& response, const std::string& name, std::string_view json,
                               std::chrono::seconds lifetime) const {
  http::Cookie sealed = cookie(name);
  sealed.value = auth::internal::seal(settings_.cookie_secret.value, purpose(name), json);
  sealed.max_age = lifetime;
  return http::set_cookie(response, sealed);
}

std::string OidcLogin::read_sealed(const http::Request& request, const std::string& name) const {
  return auth::internal::unseal(settings_.cookie_secret.value, purpose(name), request.cookie(name).value_or(""))
      .value_or("");
}

bool is_page_navigation(const http::Request& request) {
  return request.method == "GET" && request.headers.get("accept").value_or("").contains("text/html") &&
         request.headers.get("sec-fetch-mode").value_or("navigate") == "navigate";
}

void remove_login_cookies(http::Headers& headers) {
  std::string kept;
  bool found = false;
  for (std::string_view rest : headers.get_all("cookie")) {
    while (!rest.empty()) {
      const std::string_view pair = rest.substr(0, rest.find(';'));
      rest.remove_prefix(std::min(rest.find_first_not_of("; ", pair.size()), rest.size()));
      if (pair.substr(0, pair.find('=')).contains(kLoginCookieMarker)) {
        found = true;
      } else {
        kept.append(kept.empty() ? "" : "; ").append(pair);
      }
    }
  }
  if (!found) return;
  headers.remove("cookie");
  if (!kept.empty()) (void)headers.add("cookie", kept);
}

}  // namespace skerry::platform::gateway
