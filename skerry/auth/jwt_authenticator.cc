// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/jwt_authenticator.h"

#include <algorithm>

namespace skerry::auth {

JwtAuthenticator::JwtAuthenticator(JwtOptions options)
    : BearerAuthenticator(std::move(options.source)),
      rules_(std::move(options.rules)),
      keys_(std::move(options.keys)),
      cache_(options.max_cache_bytes) {
  if (keys_.empty())
    provider_ = std::make_shared<IdentityProvider>(rules_.issuer, std::move(options.jwks), options.connection);
}

Task<IdentityPtr> JwtAuthenticator::authenticate(Credentials credentials) {
  const std::string_view token = co_await presented_token(credentials);
  if (token.empty()) co_return IdentityPtr();
  // Read before verifying: if the keys change meanwhile, the new entry is never used.
  const std::uint64_t version = provider_ ? provider_->poll() : 1;
  IdentityPtr identity = cache_.find(token, version);
  if (identity) co_return std::move(identity);
  UnverifiedJwt jwt = co_await UnverifiedJwt::parse(token, rules_);
  co_await jwt.check_bearer(rules_);
  identity = co_await verify_signature(std::move(jwt));
  if (version != 0) cache_.put(token, identity, *time_claim(*identity, "exp"), version);
  co_return std::move(identity);
}

Task<IdentityPtr> JwtAuthenticator::verify(std::string token) {
  UnverifiedJwt jwt = co_await UnverifiedJwt::parse(token, rules_);
  co_return co_await verify_signature(std::move(jwt));
}

Task<IdentityPtr> JwtAuthenticator::verify_signature(UnverifiedJwt jwt) {
  // A provider never supplies HMAC secrets.
  if (!provider_ || jwt.algorithm().starts_with("HS")) co_return co_await jwt.verify(keys_);
  IdentityProvider::Snapshot state = co_await provider_->get();
  Result<IdentityPtr> identity = jwt.verify(state->keys);
  if (!identity && (jwt.key_id().empty() || std::ranges::count(state->keys, jwt.key_id(), &Key::id) == 0)) {
    state = co_await provider_->refresh(state->version);
    identity = jwt.verify(state->keys);
  }
  co_return co_await std::move(identity);
}

}  // namespace skerry::auth
