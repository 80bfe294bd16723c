// SPDX-License-Identifier: Apache-2.0
//
// JwtAuthenticator verifies bearer tokens with fixed keys or with an identity provider's. A verified token is cached
// until it expires or the keys change, so a repeated token costs one hash table lookup.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "skerry/auth/authenticator.h"
#include "skerry/auth/identity_provider.h"
#include "skerry/auth/internal/identity_cache.h"
#include "skerry/auth/jwt.h"

namespace skerry::auth {

struct JwtOptions {
  JwtRules rules;
  /// If empty, the keys are fetched as `jwks` says.
  std::vector<Key> keys = {};
  JwksOptions jwks = {};
  ProviderConnection connection = {};
  std::size_t max_cache_bytes = internal::kMaxIdentityCacheBytes;
  CredentialSource source = {};
};

class JwtAuthenticator final : public BearerAuthenticator {
 public:
  explicit JwtAuthenticator(JwtOptions options);

  Task<IdentityPtr> authenticate(Credentials credentials) override;
  /// Verifies a token from any source, without the cache. If its key is unknown, waits for a refresh of the keys. Fails
  /// like authenticate(), but also accepts tokens that are not access tokens, such as logout tokens.
  Task<IdentityPtr> verify(std::string token);

  /// Null with fixed keys.
  IdentityProvider* provider() const { return provider_.get(); }

 private:
  Task<IdentityPtr> verify_signature(UnverifiedJwt jwt);

  const JwtRules rules_;
  const std::vector<Key> keys_;
  std::shared_ptr<IdentityProvider> provider_;
  internal::IdentityCache cache_;
};

}  // namespace skerry::auth
