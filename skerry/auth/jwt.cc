// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/jwt.h"

#include <boost/json/value.hpp>

#include <algorithm>

#include "skerry/auth/internal/bound_token.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/text.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"

namespace skerry::auth {
namespace {

constexpr std::string_view kIssuedClaims[] = {"iss", "aud", "sub", "iat", "nbf", "exp", "scope", "roles"};

struct JoseHeader {
  std::string alg;
  std::optional<std::string> typ, kid;
  std::optional<std::vector<std::string>> crit;
};
BOOST_DESCRIBE_STRUCT(JoseHeader, (), (alg, typ, kid, crit))

std::unexpected<Error> invalid_token(std::string_view problem, const char* reason = "TOKEN_INVALID") {
  return fail(Error::unauthenticated("the token {}", problem).with_detail("reason", reason));
}

/// Registered types of JWT that share an issuer's keys with its access tokens, but grant no access.
constexpr std::string_view kForeignTokenTypes[] = {"client-authentication+jwt",
                                                   "dpop+jwt",
                                                   "entity-statement+jwt",
                                                   "id+jwt",
                                                   "id_token+jwt",
                                                   "kb+jwt",
                                                   "logout+jwt",
                                                   "oauth-authz-req+jwt",
                                                   "secevent+jwt",
                                                   "token-introspection+jwt"};
/// Marks a logout token of OpenID Connect, whose `typ` is optional.
constexpr std::string_view kLogoutEvent = "http://schemas.openid.net/event/backchannel-logout";

/// RFC 7515 section 4.1.9.
std::string normalized_type(std::string type) {
  constexpr std::string_view kApplication = "application/";
  make_lower_case(type);
  if (type.starts_with(kApplication)) type.erase(0, kApplication.size());
  return type;
}

/// The event is an empty object, which leaves no trace in Claims.
bool is_logout_token(std::string_view signed_text) {
  const std::string payload = internal::base64url_decode(signed_text.substr(signed_text.find('.') + 1)).value_or("");
  if (!payload.contains("backchannel-logout")) return false;
  const Result<boost::json::value> claims = parse_json_value(payload);
  const boost::json::value* events = claims ? claims->get_object().if_contains("events") : nullptr;
  return events != nullptr && events->is_object() && events->get_object().contains(kLogoutEvent);
}

bool is_for_audience(const Identity& identity, std::string_view type, const std::string& audience) {
  if (identity.claims.contains("aud")) return !audience.empty() && has_claim(identity, "aud", audience);
  const bool is_access_token = type == "at+jwt" || identity.claim("token_use") == "access";
  return audience.empty() || (is_access_token && identity.claim("client_id") == audience);
}

Result<> check_claims(const Identity& identity, std::string_view type, const JwtRules& rules) {
  const std::string_view issuer = identity.claim("iss");
  if (issuer != rules.issuer && (issuer.empty() || !internal::is_listed(rules.other_issuers, issuer)))
    return invalid_token("is from another issuer");
  const auto is_for = [&](const std::string& other) {
    return !other.empty() && is_for_audience(identity, type, other);
  };
  if (!is_for_audience(identity, type, rules.audience) && std::ranges::none_of(rules.other_audiences, is_for))
    return invalid_token("is for another audience");
  if (!rules.token_type.empty() && type != normalized_type(rules.token_type))
    return invalid_token(fmt::format("is not of type {}", rules.token_type));
  for (const auto& [name, value] : rules.required_claims) {
    if (!has_claim(identity, name, value))
      return invalid_token(fmt::format("lacks the required value in the claim \"{}\"", name));
  }
  const auto now = system_now();
  const auto expiry = time_claim(identity, "exp");
  if (!expiry) return invalid_token("has no expiration time");
  if (now - rules.clock_skew >= *expiry) return invalid_token("has expired; request a new one", "TOKEN_EXPIRED");
  if (identity.claims.contains("nbf")) {
    const auto start = time_claim(identity, "nbf");
    if (!start || now + rules.clock_skew < *start) return invalid_token("is not valid yet");
  }
  return {};
}

}  // namespace

Result<std::string> sign_claims(const Key& key, std::string_view json) {
  JoseHeader header{.alg = std::string(key.algorithm()), .typ = "JWT"};
  if (!key.id().empty()) header.kid = key.id();
  const std::string text = internal::base64url_encode(to_json(header)) + '.' + internal::base64url_encode(json);
  Result<std::string> signature = key.sign(text);
  if (!signature) return signature;
  return text + '.' + internal::base64url_encode(*signature);
}

Result<std::string> sign_jwt(const Key& key, const Identity& identity, const TokenOptions& options) {
  const auto now = std::chrono::floor<std::chrono::seconds>(system_now().time_since_epoch());
  JsonWriter json;
  json.begin_object().key("sub").value(identity.subject);
  json.key("iat").value(now.count()).key("exp").value((now + options.lifetime).count());
  if (!options.issuer.empty()) json.key("iss").value(options.issuer);
  if (!options.audience.empty()) json.key("aud").value(options.audience);
  if (!identity.scopes.empty()) json.key("scope").value(internal::join_words(identity.scopes));
  if (!identity.roles.empty()) json.key("roles").raw(to_json(identity.roles));
  for (const auto& [name, values] : identity.claims) {
    if (std::ranges::count(kIssuedClaims, name) > 0) continue;
    json.key(name).raw(values.size() == 1 ? to_json(values.front()) : to_json(values));
  }
  json.end_object();
  return sign_claims(key, std::move(json).text());
}

Result<UnverifiedJwt> UnverifiedJwt::parse(std::string_view token, const JwtRules& rules) {
  if (token.size() > kMaxTokenBytes) return invalid_token(fmt::format("is larger than {} bytes", kMaxTokenBytes));
  if (std::ranges::count(token, '.') != 2) return invalid_token("is not a signed JWT");
  const std::size_t first = token.find('.');
  const std::size_t last = token.rfind('.');
  const auto header = parse_json<JoseHeader>(internal::base64url_decode(token.substr(0, first)).value_or(""));
  auto claims = parse_claims(internal::base64url_decode(token.substr(first + 1, last - first - 1)).value_or(""));
  auto signature = internal::base64url_decode(token.substr(last + 1));
  if (!header || !claims || !signature) return invalid_token("is malformed");
  if (!is_supported_algorithm(header->alg) ||
      !(rules.algorithms.empty() || internal::is_listed(rules.algorithms, header->alg))) {
    return invalid_token("is not signed with an accepted algorithm");
  }
  if (header->crit) return invalid_token("requires an unsupported extension");
  Result<Identity> identity = make_identity(*std::move(claims), rules.claim_names);
  if (!identity) return fail(std::move(identity));
  UnverifiedJwt jwt;
  jwt.type_ = normalized_type(header->typ.value_or(""));
  if (Result<> checked = check_claims(*identity, jwt.type_, rules); !checked) return fail(std::move(checked));
  jwt.algorithm_ = header->alg;
  jwt.key_id_ = header->kid.value_or("");
  jwt.signed_text_ = token.substr(0, last);
  jwt.signature_ = *std::move(signature);
  jwt.identity_ = std::make_shared<const Identity>(*std::move(identity));
  return jwt;
}

Result<> UnverifiedJwt::check_bearer(const JwtRules& rules) const {
  if (rules.token_type.empty() && (std::ranges::count(kForeignTokenTypes, type_) > 0 || is_logout_token(signed_text_)))
    return invalid_token("is not an access token");
  return rules.accept_bound_tokens ? Result<>() : internal::check_not_bound(identity_->claims);
}

Result<IdentityPtr> UnverifiedJwt::verify(const std::vector<Key>& keys) const {
  for (const Key& key : keys) {
    const bool is_candidate = key_id_.empty() || key.id().empty() || key.id() == key_id_;
    if (is_candidate && key.verify(algorithm_, signed_text_, signature_)) return identity_;
  }
  return invalid_token("is not signed by a trusted key");
}

Result<IdentityPtr> verify_jwt(std::string_view token, const std::vector<Key>& keys, const JwtRules& rules) {
  Result<UnverifiedJwt> jwt = UnverifiedJwt::parse(token, rules);
  if (!jwt) return fail(std::move(jwt));
  return jwt->verify(keys);
}

}  // namespace skerry::auth
