// SPDX-License-Identifier: Apache-2.0
//
// Signs and verifies JSON Web Tokens (RFC 7519) with known keys. To verify requests, or to use the keys of an identity
// provider, see jwt_authenticator.h.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/auth/claims.h"
#include "skerry/auth/key.h"

namespace skerry::auth {

inline constexpr std::size_t kMaxTokenBytes = 16 * 1024;

struct TokenOptions {
  std::string issuer = {};
  std::string audience = {};
  std::chrono::seconds lifetime{3600};
};

/// Issues a token. The identity's claims become strings or arrays of strings; they cannot override iss, aud, sub, iat,
/// nbf, exp, scope or roles. Fails like Key::sign.
Result<std::string> sign_jwt(const Key& key, const Identity& identity, const TokenOptions& options);
/// Signs a JSON object of claims as it is.
Result<std::string> sign_claims(const Key& key, std::string_view json);

struct JwtRules {
  /// Must equal `iss`.
  std::string issuer = {};
  /// Must be listed in `aud`, or be the `client_id` of a token without `aud` that calls itself an access token. If
  /// empty, only tokens without an audience are accepted.
  std::string audience = {};
  /// If empty, every algorithm that the key supports is accepted.
  std::vector<std::string> algorithms = {};
  /// The tolerance for `exp` and `nbf`.
  std::chrono::milliseconds clock_skew{30'000};
  ClaimNames claim_names = {};
  /// If set, the `typ` header must name this type, such as "at+jwt". Letter case and "application/" are ignored.
  std::string token_type = {};
  /// Each of these claims must have this value, as in {"token_use", "access"}.
  std::map<std::string, std::string> required_claims = {};
  /// Lets an authenticator accept tokens with a `cnf` claim. Set it only if something else checks the binding.
  bool accept_bound_tokens = false;
  /// Accepted as well as `audience`.
  std::vector<std::string> other_audiences = {};
  /// Accepted as well as `issuer`, whose keys they must use, as the tenants of Entra ID do.
  std::vector<std::string> other_issuers = {};
  friend bool operator==(const JwtRules&, const JwtRules&) = default;
};

/// A token that satisfies the rules, but whose signature has not been checked. Errors are UNAUTHENTICATED and never
/// quote the token. Keys and URLs in the token's header are ignored.
class UnverifiedJwt {
 public:
  /// Requires `exp`.
  static Result<UnverifiedJwt> parse(std::string_view token, const JwtRules& rules);

  const std::string& algorithm() const { return algorithm_; }
  const std::string& key_id() const { return key_id_; }
  /// Fails for a token that is not meant to be a caller's credential, such as a logout token or a bound token.
  Result<> check_bearer(const JwtRules& rules) const;
  /// Returns the identity if one of the keys signed the token.
  Result<IdentityPtr> verify(const std::vector<Key>& keys) const;

 private:
  UnverifiedJwt() = default;

  std::string algorithm_;
  std::string key_id_;
  std::string type_;
  std::string signed_text_;
  std::string signature_;
  IdentityPtr identity_;
};

/// Parses and verifies a token.
Result<IdentityPtr> verify_jwt(std::string_view token, const std::vector<Key>& keys, const JwtRules& rules);

}  // namespace skerry::auth
