// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/provider_settings.h"

#include <algorithm>

#include "platform/gateway/headers/header_spelling.h"
#include "platform/settings/failed_checks.h"
#include "platform/settings/objection.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/text.h"
#include "skerry/http/headers.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kBcryptHashBytes = 60;
constexpr std::string_view kOtherIssuersText = "Further values of `iss`, from issuers with the same keys.";
constexpr std::string_view kOwnLoginParameters[] = {"client_id",     "code_challenge", "code_challenge_method",
                                                    "nonce",         "redirect_uri",   "response_mode",
                                                    "response_type", "scope",          "state"};
constexpr std::string_view kBoundTokensText = "Accepts tokens with `cnf`, whose binding something else must check.";

void add_token_rule(Fields& fields, std::string_view key, std::string& value, std::string_view text) {
  if (fields.add(key, value, text) && value.empty())
    object_to(fields, key, fmt::format("{} is empty, so it is not checked; give it a value or remove it", key));
}

/// The lists of forward auth copy headers by their exact names.
void add_copied_headers(Fields& fields, std::string_view key, std::vector<std::string>& names, std::string_view text) {
  fields.add(key, names, text);
  for (const std::string& name : names) {
    if (name.contains('*')) fields.check(fail(invalid_field(key, "wildcards are not supported; list each header")));
    if (is_framing_header(name))
      fields.warn(fmt::format("{}: {} belongs to one message and cannot be passed on; remove it", key, name));
  }
}

void declare_claim_names(Fields& fields, auth::ClaimNames& names) {
  fields.add("subject_claim", names.subject, "The claim that identifies the caller.");
  fields.add("scopes_claim", names.scopes, "The claim that lists the scopes.");
  fields.add("roles_claim", names.roles, "The claim that lists the roles, such as `realm_access.roles` or `groups`.");
}

Result<> check_provider_url(std::string_view field, std::string_view url) {
  if (http::Uri::parse(url)) return {};
  return fail(invalid_field(field, "expected an http or https URL without credentials"));
}

Result<> check_auth_header_names(std::string_view field, const std::vector<std::string>& names) {
  if (std::ranges::all_of(names, http::is_valid_field_name)) return {};
  return fail(invalid_field(field, "invalid header name"));
}

}  // namespace

void JwtSettings::declare(Fields& fields) {
  fields.required("issuer", rules.issuer, "The token's `iss`. Its keys are discovered unless a source is given.");
  fields.add("other_issuers", rules.other_issuers, kOtherIssuersText);
  const SettingValue audience = fields.custom<std::string, std::vector<std::string>>(
      "audience",
      "One of these must be in the token's `aud`. If unset, a token must have no audience. An access token without "
      "`aud` is judged by its `client_id`.");
  if (audience.is_list()) {
    read_setting(audience, rules.other_audiences);
  } else if (audience.is_written()) {
    audience.read(rules.audience);
  }
  std::erase(rules.other_audiences, "");
  if (!rules.other_audiences.empty()) {
    rules.audience = rules.other_audiences.front();
    rules.other_audiences.erase(rules.other_audiences.begin());
  }
  add_token_rule(fields, "token_type", rules.token_type,
                 "If set, the token's `typ` header must be this, such as `at+jwt`.");
  fields.add("required_claims", rules.required_claims,
             "Claims that every token must have, such as `{token_use: access}`.");
  fields.add("accept_bound_tokens", rules.accept_bound_tokens, kBoundTokensText);
  fields.add("header", source.header, "The header with the token. Empty to read only the cookie.");
  fields.add("scheme", source.scheme, "The word before the token. By default, `Bearer` in `authorization`, else none.");
  fields.add("cookie", source.cookie,
             "A cookie that is read when the header has no token. The request's origin is not checked, so set it with "
             "`SameSite`.");
  fields.add("jwks_url", jwks.url, "Where to fetch the keys. The host may be a service name.");
  fields.add("public_keys", public_keys, "Fixed keys, each PEM or a JWKS document.");
  fields.add("secret", secret, "A shared secret for HS256, HS384 or HS512.");
  fields.add("algorithms", rules.algorithms, "The accepted algorithms. By default, all that fit the key.");
  fields.add("clock_skew", rules.clock_skew, "The tolerance for `exp` and `nbf`.");
  fields.add("refresh_interval", jwks.refresh_interval,
             "How often the keys are fetched. A token that names a new key causes a fetch too.");
  fields.add("min_refresh_interval", jwks.min_refresh_interval, "The minimum time between two fetches.");
  fields.add("max_key_age", jwks.max_age,
             "How long keys are trusted while they cannot be refreshed. Meanwhile, a token with an unknown key gets "
             "503. `skerry run`, and `skerry gateway` with `--registry-cache`, keep a copy for the next start.");
  declare_claim_names(fields, rules.claim_names);
}

Result<> JwtSettings::validate() const {
  FailedChecks failed;
  const auto sources =
      std::ranges::count(std::array{jwks.url.empty(), public_keys.empty(), secret.value.empty()}, false);
  if (sources > 1) failed.check(fail(Error::invalid_argument("set only one of jwks_url, public_keys and secret")));
  if (!std::ranges::all_of(rules.algorithms, auth::is_supported_algorithm)) {
    failed.refuse("algorithms", "expected EdDSA, or RS, PS, ES or HS followed by 256, 384 or 512");
  }
  if (source.header.empty() && source.cookie.empty()) failed.refuse("header", "name a header, or set cookie");
  for (const auto& [key, word] :
       {std::pair("header", source.header), {"scheme", source.scheme}, {"cookie", source.cookie}}) {
    if (!word.empty() && !http::is_valid_field_name(word)) failed.refuse(key, "expected one word without spaces");
  }
  if (jwks.min_refresh_interval.count() <= 0) failed.refuse("min_refresh_interval", "must be positive");
  if (jwks.max_age < jwks.refresh_interval) failed.refuse("max_key_age", "must be at least refresh_interval");
  if (!jwks.url.empty()) failed.check(check_provider_url("jwks_url", jwks.url));
  if (sources == 0) failed.check(check_provider_url("issuer", rules.issuer));
  return failed.result();
}

void ApiKeySettings::declare(Fields& fields) {
  fields.add("header", header, "The header with the key. In `authorization`, the key follows `Bearer`.");
}

Result<> ApiKeySettings::validate() const { return check_auth_header_names("header", {header}); }

void BasicUserSettings::declare(Fields& fields) {
  fields.required("password_hash", password_hash, "A bcrypt hash, as from `htpasswd -nB NAME`.");
  fields.add("scopes", scopes, "The user's scopes.");
  fields.add("roles", roles, "The user's roles.");
}

Result<> BasicUserSettings::validate() const {
  if (password_hash.value.starts_with("$2") && password_hash.value.size() == kBcryptHashBytes) return {};
  return fail(invalid_field("password_hash", "expected a bcrypt hash; create one with `htpasswd -nB NAME`"));
}

void BasicSettings::declare(Fields& fields) { fields.required("users", users, "The users by name."); }

void IntrospectionSettings::declare(Fields& fields) {
  fields.required("url", url, "The introspection endpoint.");
  fields.required("client_id", client_id, "The gateway's client ID at the identity provider.");
  fields.required("client_secret", client_secret, "The gateway's client secret.");
  add_token_rule(
      fields, "audience", audience,
      "If set, it must be in the token's `aud`. Set it, because some providers report refresh tokens as active.");
  fields.add("accept_bound_tokens", accept_bound_tokens, kBoundTokensText);
  fields.add("cache_ttl", cache_ttl, "How long an active token is cached, which delays its revocation.");
  declare_claim_names(fields, claim_names);
}

Result<> IntrospectionSettings::validate() const { return check_provider_url("url", url); }

void ForwardAuthSettings::declare(Fields& fields) {
  fields.required("url", url, "Receives a GET for each request. The host may be a service name.");
  add_copied_headers(fields, "request_headers", request_headers, "The client's headers that the service receives.");
  add_copied_headers(fields, "upstream_headers", upstream_headers,
                     "The service's response headers that the upstream receives. Clients cannot send them on any "
                     "route, unless they are in `request_headers` too.");
  fields.add("subject_header", subject_header, "The response header with the subject, instead of the standard one.");
}

Result<> ForwardAuthSettings::validate() const {
  FailedChecks failed;
  failed.check(check_provider_url("url", url));
  failed.check(check_auth_header_names("request_headers", request_headers));
  if (!subject_header.empty() && !http::is_valid_field_name(subject_header))
    failed.refuse("subject_header", "invalid header name");
  failed.check(check_auth_header_names("upstream_headers", upstream_headers));
  return failed.result();
}

void OidcEndpoints::declare(Fields& fields) {
  fields.add("authorization", authorization, "Where browsers sign in.");
  fields.add("token", token, "Where the gateway redeems a code.");
  fields.add("jwks", jwks, "The signing keys. With this, the gateway does not read the discovery document.");
  fields.add("userinfo", userinfo, "The UserInfo endpoint.");
  fields.add("end_session", end_session, "Where browsers sign out. May have a query.");
}

Result<> OidcEndpoints::validate() const {
  FailedChecks failed;
  for (const auto& [key, url] : {std::pair("authorization", authorization),
                                 {"token", token},
                                 {"jwks", jwks},
                                 {"userinfo", userinfo},
                                 {"end_session", end_session}}) {
    if (!url.empty()) failed.check(check_provider_url(key, url));
  }
  if (!jwks.empty() && (authorization.empty() || token.empty()))
    failed.refuse("jwks", "this turns discovery off, so also set authorization and token");
  return failed.result();
}

void OidcSettings::declare(Fields& fields) {
  fields.required("issuer", issuer, "The identity provider's issuer URL.");
  fields.required("client_id", client_id, "The gateway's client ID at the identity provider.");
  fields.add("client_secret", client_secret, "The client secret. A public client has none.");
  fields.required("redirect_url", redirect_url,
                  "The public callback URL. The gateway serves its path. After a login, the browser returns to its "
                  "page, or to `/` if that URL exceeds 2 KiB.");
  fields.required("cookie_secret", cookie_secret,
                  "Encrypts the cookies. At least 32 random bytes. A new secret ends all sessions.");
  fields.add("scopes", scopes, "The scopes to request.");
  fields.add("userinfo", userinfo, "Adds the claims from the UserInfo endpoint to the ID token's.");
  fields.add("session_claims", session_claims,
             "If set, a session keeps only these claims, subject, scopes and roles. A large session is split into "
             "cookies, up to three quarters of `max_header_bytes`.");
  fields.add("session_lifetime", session_lifetime, "The time until the user must sign in again.");
  fields.add("logout_path", logout_path, "The path that ends the session.");
  fields.add("post_logout_url", post_logout_url, "Where the browser goes after logout.");
  fields.add("trusted_origins", trusted_origins,
             "Other origins whose pages may use the session. A request from any other gets 403.");
  fields.add("other_origins", other_origins,
             "Further origins of the site. Each has its own callback, at the same path.");
  fields.add("other_issuers", other_issuers, kOtherIssuersText);
  fields.add("client_auth", client_auth, "How the gateway sends the client secret.");
  fields.add("endpoints", endpoints, "URLs that replace those of the discovery document.");
  fields.add("parameters", parameters, "Further parameters of the login request, such as `audience` or `prompt`.");
  fields.add("refresh", refresh,
             "Refreshes the tokens and claims, and ends a session that the provider has ended. Most providers need "
             "`offline_access` in `scopes`. During their outage, a session lasts until its refresh is an hour overdue. "
             "With several gateways, let the provider accept a refresh token twice within a few seconds.");
  fields.add("pass_access_token", pass_access_token, "Sends the access token upstream in `Authorization`.");
  fields.add("logout_hint", logout_hint, "Keeps the ID token, and sends it as `id_token_hint` at logout.");
  declare_claim_names(fields, claim_names);
}

Result<> OidcSettings::validate() const {
  FailedChecks failed;
  if (cookie_secret.value.size() < auth::internal::kSecretBytes) {
    failed.refuse("cookie_secret", "needs at least 32 bytes; create one with `openssl rand -base64 32`");
  }
  if (!auth::internal::is_listed(scopes, "openid")) failed.refuse("scopes", "must include openid");
  if (!logout_path.starts_with('/')) failed.refuse("logout_path", "must start with /");
  if (session_lifetime < std::chrono::seconds(1)) failed.refuse("session_lifetime", "must be at least 1s");
  failed.check(check_provider_url("issuer", issuer));
  failed.check(check_provider_url("redirect_url", redirect_url));
  if (!post_logout_url.empty()) failed.check(check_provider_url("post_logout_url", post_logout_url));
  for (const std::string& origin : other_origins) {
    const Result<http::Uri> uri = http::Uri::parse(origin);
    if (!uri || uri->target() != "/" || !redirect_url.starts_with(uri->scheme + ':'))
      failed.refuse("other_origins", "expected origins such as https://shop.example, with the scheme of redirect_url");
  }
  for (const auto& [name, value] : parameters) {
    if (std::ranges::count(kOwnLoginParameters, name) > 0) failed.refuse("parameters", "the gateway manages " + name);
  }
  if (userinfo && !endpoints.jwks.empty() && endpoints.userinfo.empty())
    failed.refuse("userinfo", "without discovery, also set endpoints.userinfo");
  return failed.result();
}

void CredentialPlaces::declare(Fields& fields) {
  fields.add("header", header, "A header.");
  fields.add("scheme", scheme,
             "The word before the credential in that header. By default, `Bearer` in `authorization`.");
  fields.add("query", query, "A query parameter, such as `access_token`.");
  fields.add("websocket_protocol", websocket_protocol,
             "The subprotocol that the credential follows. If it ends in a dot, the start of the subprotocol.");
  fields.add("cookie", cookie, "A cookie.");
}

Result<> CredentialPlaces::validate() const {
  FailedChecks failed;
  for (const auto& [key, word] : {std::pair("header", header),
                                  {"scheme", scheme},
                                  {"query", query},
                                  {"websocket_protocol", websocket_protocol},
                                  {"cookie", cookie}}) {
    if (!word.empty() && !http::is_valid_field_name(word)) failed.refuse(key, "expected one word without spaces");
  }
  if (is_framing_header(header)) failed.refuse("header", "the gateway manages this header");
  if (!scheme.empty() && header.empty()) failed.refuse("scheme", "also set header");
  if (*this == CredentialPlaces())
    failed.check(fail(Error::invalid_argument("set header, query, websocket_protocol or cookie")));
  return failed.result();
}

void ProviderSettings::declare(Fields& fields) {
  fields.add(
      "jwt", jwt,
      "Verifies signed bearer tokens. A token needs `exp` and a subject, and may have 16 KiB. The RS, PS, ES and HS "
      "algorithms and Ed25519 work. Encrypted tokens, logout tokens and security event tokens are refused.");
  fields.add(
      "api_key", api_key,
      "Accepts the keys that `skerry ctl keys` issues. The registry holds their hashes below `/skerry/api-keys/`, so "
      "whoever can write there can issue keys. During its outage, the last list applies.");
  fields.add("basic", basic, "Accepts user names and passwords.");
  fields.add("client_certificate", client_certificate,
             "Accepts certificates signed by `tls.client_ca`. The subject is the first URI name, or else the common "
             "name. The claims are `subject_dn`, `common_name`, `dns_names` and `uris`.");
  fields.add("introspection", introspection, "Asks the identity provider about bearer tokens.");
  fields.add("forward", forward,
             "Lets an external service decide. It gets `X-Forwarded-Method`, `-Proto`, `-Host`, `-Uri` and `-For`. A "
             "2xx admits the request and may set `x-skerry-auth-*` and cookies. A 3xx or 4xx goes to the client, and "
             "anything else becomes 503.");
  fields.add("oidc", oidc, "Signs browsers in with OpenID Connect.");
  fields.add("also_from", also_from,
             "Further places for a token or an API key, in order of precedence. The usual header comes first, and the "
             "upstream gets the credential there.");
  fields.add("forward_claims", forward_claims, "The claims that services receive in `x-skerry-auth-claims`.");
  fields.add("timeout", timeout, "The timeout for each call to the identity provider or external service.");
  fields.add("ca", ca, "The CAs for those calls, instead of the system's.");
}

Result<> ProviderSettings::validate() const {
  FailedChecks failed;
  const std::array kinds{jwt.has_value(),           api_key.has_value(), basic.has_value(), client_certificate,
                         introspection.has_value(), forward.has_value(), oidc.has_value()};
  if (std::ranges::count(kinds, true) != 1) {
    failed.check(fail(Error::invalid_argument(
        "set exactly one of jwt, api_key, basic, client_certificate, introspection, forward and oidc")));
  }
  if (also_from && !api_key && !introspection && (!jwt || jwt->source.header.empty()))
    failed.refuse("also_from", "needs api_key, introspection, or jwt with a header");
  if (timeout.count() <= 0) failed.refuse("timeout", "must be positive");
  return failed.result();
}

}  // namespace skerry::platform::gateway
