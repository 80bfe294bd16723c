// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/jwt.h"

#include <algorithm>

#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/text.h"
#include "skerry/base/clock.h"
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

Result<> check_claims(const Identity& identity, const JwtRules& rules) {
  if (identity.claim("iss") != rules.issuer) return invalid_token("is from another issuer");
  if (rules.audience.empty() ? identity.claims.contains("aud") : !has_claim(identity, "aud", rules.audience)) {
    return invalid_token("is for another audience");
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
  if (Result<> checked = check_claims(*identity, rules); !checked) return fail(std::move(checked));
  UnverifiedJwt jwt;
  jwt.algorithm_ = header->alg;
  jwt.key_id_ = header->kid.value_or("");
  jwt.signed_text_ = token.substr(0, last);
  jwt.signature_ = *std::move(signature);
  jwt.identity_ = std::make_shared<const Identity>(*std::move(identity));
  return jwt;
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
