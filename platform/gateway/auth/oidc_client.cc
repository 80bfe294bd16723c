// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/oidc_client.h"

#include <algorithm>
#include <utility>

#include "skerry/auth/internal/claim_positions.h"
#include "skerry/auth/internal/text.h"
#include "skerry/base/internal/number.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kIdTokenClaims[] = {"at_hash", "aud", "azp", "c_hash", "exp", "iat", "jti", "nbf", "nonce"};
/// For a token response without `expires_in`.
constexpr std::int64_t kUsualRefreshSeconds = 300;
/// So that a token does not expire on its way to the upstream.
constexpr std::int64_t kRefreshMarginSeconds = 30;

std::string subject_in(const auth::Claims& claims, const auth::ClaimNames& names) {
  return auth::make_identity(claims, names).value_or(auth::Identity()).subject;
}

/// Providers refuse a refresh token in different words, so only those errors are excepted that are not about the token.
bool refuses_refresh(int status, std::string_view error) {
  constexpr std::string_view kOtherCauses[] = {"", "invalid_client", "server_error", "slow_down",
                                               "temporarily_unavailable"};
  return (status == 200 || status == 400 || status == 401 || status == 403) &&
         std::ranges::count(kOtherCauses, error) == 0;
}

}  // namespace

OidcClient::OidcClient(OidcSettings settings, const auth::ProviderConnection& connection)
    : settings_(std::move(settings)),
      id_tokens_(auth::JwtOptions{.rules = {.issuer = settings_.issuer,
                                            .audience = settings_.client_id,
                                            .other_issuers = settings_.other_issuers},
                                  .jwks = {.url = settings_.endpoints.jwks},
                                  .connection = connection}),
      client_(connection) {}

Task<auth::ProviderMetadata> OidcClient::endpoints() {
  const auth::IdentityProvider::Snapshot provider = co_await id_tokens_.provider()->get();
  auth::ProviderMetadata urls = provider->metadata;
  const OidcEndpoints& given = settings_.endpoints;
  if (!given.authorization.empty()) urls.authorization_endpoint = given.authorization;
  if (!given.token.empty()) urls.token_endpoint = given.token;
  if (!given.userinfo.empty()) urls.userinfo_endpoint = given.userinfo;
  if (!given.end_session.empty()) urls.end_session_endpoint = given.end_session;
  if (urls.authorization_endpoint.empty())
    co_return client_.report_failure(settings_.issuer, Error::unavailable("the issuer has no authorization_endpoint"));
  co_return std::move(urls);
}

Task<LoginSession> OidcClient::redeem(std::string code, std::string redirect_url, std::string verifier,
                                      std::string nonce) {
  http::Query form;
  form.add("grant_type", "authorization_code");
  form.add("code", std::move(code));
  form.add("redirect_uri", std::move(redirect_url));
  form.add("code_verifier", std::move(verifier));
  const auth::Identity tokens = co_await request_tokens(std::move(form));
  if (tokens.claim("id_token").empty())
    co_return client_.report_failure(settings_.issuer, Error::unavailable("the token response has no ID token"));
  const auth::Claims claims = co_await read_claims(&tokens, std::move(nonce));
  LoginSession session{
      .expires = login_time() + std::chrono::ceil<std::chrono::seconds>(settings_.session_lifetime).count(),
      .claims = {claims.begin(), claims.end()}};
  keep_tokens(session, tokens);
  if (settings_.refresh && !session.refresh_token && !has_warned_.exchange(true)) {
    log::warning(
        "the identity provider sent no refresh token; add offline_access to scopes, or allow the client to refresh",
        {{"issuer", settings_.issuer}});
  }
  co_return std::move(session);
}

Task<LoginSession> OidcClient::refresh(LoginSession session) {
  http::Query form;
  form.add("grant_type", "refresh_token");
  form.add("refresh_token", session.refresh_token.value_or(""));
  auth::Identity tokens = co_await request_tokens(std::move(form));
  const auth::Claims before(session.claims.begin(), session.claims.end());
  Result<auth::Claims> claims = before;
  if (!tokens.claim("id_token").empty()) claims = co_await read_claims(&tokens, std::nullopt).result();
  if (!claims && claims.error().code() == Code::kUnauthenticated) co_return std::move(claims).error();
  // During an outage the old claims remain, but the old refresh token may be spent already.
  if (!claims) tokens.claims.erase("id_token");
  auth::Claims now = claims.value_or(before);
  if (subject_in(now, settings_.claim_names) != subject_in(before, settings_.claim_names))
    co_return Error::unauthenticated("the refreshed token is for another user");
  // In a refresh, an omitted scope is the one that was granted.
  if (const auto scope = before.find("scope"); scope != before.end()) now.insert(*scope);
  if (!tokens.claim("scope").empty() && now.contains("scope"))
    now["scope"].assign(1, std::string(tokens.claim("scope")));
  session.claims = {now.begin(), now.end()};
  keep_tokens(session, tokens);
  co_return std::move(session);
}

Task<auth::Identity> OidcClient::request_tokens(http::Query form) {
  const std::string url = (co_await endpoints()).token_endpoint;
  const bool is_refresh = form.get("grant_type") == "refresh_token";
  std::string secret = settings_.client_secret.value;
  if (settings_.client_auth == ClientAuthMethod::kClientSecretPost && !secret.empty())
    form.add("client_secret", std::exchange(secret, ""));
  const Result<http::Response> response =
      co_await client_.post(url, std::move(form), settings_.client_id, secret).result();
  if (!response) co_return client_.report_failure(url, response.error());
  auth::Identity tokens{.claims = auth::parse_claims(response->body.bytes()).value_or(auth::Claims())};
  if (tokens.claim("error") == "invalid_grant")
    co_return Error::unauthenticated("the login code is invalid or was already used");
  if (is_refresh && tokens.claim("access_token").empty() && refuses_refresh(response->status, tokens.claim("error"))) {
    log::info("the identity provider has ended a session",
              {{"issuer", settings_.issuer}, {"error", tokens.claim("error")}});
    co_return Error::unauthenticated("the identity provider refused the refresh token");
  }
  if (response->status >= 500) co_return client_.report_failure(url, Error::unavailable("status {}", response->status));
  if (response->status != 200 || (tokens.claim("access_token").empty() && tokens.claim("id_token").empty())) {
    co_return client_.report_failure(
        url, Error::unavailable("status {} without a token; check client_id, client_secret and client_auth",
                                response->status));
  }
  co_return std::move(tokens);
}

Task<auth::Claims> OidcClient::read_claims(const auth::Identity* tokens, std::optional<std::string> nonce) {
  const auth::IdentityPtr user = co_await id_tokens_.verify(std::string(tokens->claim("id_token")));
  if ((nonce && user->claim("nonce") != *nonce) ||
      (user->claims.contains("azp") && user->claim("azp") != settings_.client_id))
    co_return Error::unauthenticated("the ID token belongs to another login");
  auth::Claims claims = user->claims;
  // An omitted scope means "as requested", but the user can edit the request, so that proves nothing.
  if (tokens->claims.contains("scope")) claims["scope"].assign(1, std::string(tokens->claim("scope")));
  if (settings_.userinfo) {
    const std::string url = (co_await endpoints()).userinfo_endpoint;
    const Result<std::string> text = co_await client_.get(url, std::string(tokens->claim("access_token"))).result();
    if (!text) co_return client_.report_failure(url, text.error());
    auth::Identity profile{.claims = auth::parse_claims(*text).value_or(auth::Claims())};
    if (profile.claim("sub") != user->subject)
      co_return Error::unauthenticated("the UserInfo response does not match the ID token");
    auth::internal::merge_claims(claims, std::move(profile.claims));
  }
  const auth::ClaimNames& names = settings_.claim_names;
  std::erase_if(claims, [&](const auto& claim) {
    const std::string_view name = auth::internal::described_claim(claim.first);
    if (name == names.subject || name == names.scopes || name == names.roles) return false;
    if (settings_.session_claims.empty()) return std::ranges::count(kIdTokenClaims, name) > 0;
    return !auth::internal::is_listed(settings_.session_claims, name);
  });
  // A session without a subject would send the browser back to the login forever.
  (void)co_await auth::make_identity(claims, names);
  co_return std::move(claims);
}

void OidcClient::keep_tokens(LoginSession& session, const auth::Identity& tokens) const {
  const auto keep = [&](bool is_needed, std::string_view name, std::optional<std::string>& token) {
    if (is_needed && !tokens.claim(name).empty()) token = tokens.claim(name);
  };
  keep(settings_.pass_access_token, "access_token", session.access_token);
  keep(settings_.refresh, "refresh_token", session.refresh_token);
  keep(settings_.logout_hint, "id_token", session.id_token);
  const std::optional<std::uint32_t> lifetime = parse_number<std::uint32_t>(tokens.claim("expires_in"));
  const std::int64_t now = login_time();
  session.access_expires.reset();
  if (session.access_token && lifetime > 0U) session.access_expires = now + *lifetime;
  if (!session.refresh_token) return;
  const std::int64_t seconds = lifetime > 0U ? *lifetime : kUsualRefreshSeconds;
  session.refresh_at = now + seconds - std::min(seconds / 2, kRefreshMarginSeconds);
}

}  // namespace skerry::platform::gateway
