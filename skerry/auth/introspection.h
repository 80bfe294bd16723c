// SPDX-License-Identifier: Apache-2.0
//
// IntrospectionAuthenticator asks the identity provider whether a bearer token is active (RFC 7662). Concurrent
// requests with the same token share one call.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "skerry/auth/authenticator.h"
#include "skerry/auth/claims.h"
#include "skerry/auth/provider_connection.h"

namespace skerry::auth {

struct IntrospectionOptions {
  std::string url;
  std::string client_id = {};
  std::string client_secret = {};
  /// If set, it must be listed in the token's `aud`.
  std::string audience = {};
  /// How long an active token is cached, and therefore how long it still works after its revocation.
  std::chrono::milliseconds cache_ttl{30'000};
  ClaimNames claim_names = {};
  ProviderConnection connection = {};
  /// Accepts tokens with a `cnf` claim. Set it only if something else checks the binding.
  bool accept_bound_tokens = false;
  CredentialSource source = {};
};

class IntrospectionAuthenticator final : public BearerAuthenticator {
 public:
  explicit IntrospectionAuthenticator(IntrospectionOptions options);
  Task<IdentityPtr> authenticate(Credentials credentials) override;

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

}  // namespace skerry::auth
