// SPDX-License-Identifier: Apache-2.0
//
// An AuthProvider is a running entry of `gateway.auth`. Its keys and caches survive a reload that leaves it unchanged.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "platform/gateway/stage/component.h"
#include "platform/gateway/stage/request_context.h"
#include "skerry/auth/credential_source.h"
#include "skerry/auth/identity.h"

namespace skerry::platform::gateway {

class Setup;
struct ProviderSettings;

/// What a provider wants to tell the client.
struct AuthReply {
  /// Sent instead of the standard error if no provider accepts the request.
  std::optional<http::Response> refusal;
  /// Added to the upstream's response.
  http::Headers headers;
  /// A browser drops a WebSocket unless the response has one of the subprotocols that it offered.
  std::string websocket_protocol;
  /// The headers carry a session, which a cache in front of the gateway must not hand to others.
  bool is_private = false;
};

/// The first three functions behave like those of auth::Authenticator.
class AuthProvider : public Component {
 public:
  virtual Task<auth::IdentityPtr> authenticate(RequestContext* context, AuthReply* reply) = 0;
  virtual std::string expected() const = 0;
  virtual std::string challenge(bool /*rejected*/) const { return {}; }
  /// Called after a success, to keep long-lived secrets from the upstream.
  virtual void remove_credentials(http::Headers& /*headers*/) const {}
};

/// Returns the provider for these settings, creating it on first use.
Result<std::shared_ptr<AuthProvider>> auth_provider(Setup& setup, const std::string& name,
                                                    const ProviderSettings& settings);

/// Where clients put the provider's credentials. Nowhere for forward authentication and client certificates.
auth::CredentialSource credential_source_of(const std::string& name, const ProviderSettings& settings);

}  // namespace skerry::platform::gateway
