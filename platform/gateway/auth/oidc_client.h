// SPDX-License-Identifier: Apache-2.0
//
// OidcClient is the gateway's side of the calls to an OpenID provider: it turns a code, or a refresh token, into a
// session. Errors are UNAUTHENTICATED if the provider refuses, and UNAVAILABLE if it cannot say. Thread-safe.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "platform/gateway/auth/login_session.h"
#include "platform/gateway/auth/provider_settings.h"
#include "skerry/auth/internal/provider_client.h"
#include "skerry/auth/jwt_authenticator.h"

namespace skerry::platform::gateway {

class OidcClient {
 public:
  OidcClient(OidcSettings settings, const auth::ProviderConnection& connection);

  const OidcSettings& settings() const { return settings_; }
  /// Always has an authorization endpoint.
  Task<auth::ProviderMetadata> endpoints();
  Task<LoginSession> redeem(std::string code, std::string redirect_url, std::string verifier, std::string nonce);
  /// Precondition: the session has a refresh token.
  Task<LoginSession> refresh(LoginSession session);

 private:
  /// Returns the members of the token response.
  Task<auth::Identity> request_tokens(http::Query form);
  /// The claims that a session keeps. A refresh has no nonce.
  Task<auth::Claims> read_claims(const auth::Identity* tokens, std::optional<std::string> nonce);
  void keep_tokens(LoginSession& session, const auth::Identity& tokens) const;

  const OidcSettings settings_;
  auth::JwtAuthenticator id_tokens_;
  auth::internal::ProviderClient client_;
  std::atomic<bool> has_warned_{false};
};

}  // namespace skerry::platform::gateway
