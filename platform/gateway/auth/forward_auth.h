// SPDX-License-Identifier: Apache-2.0
//
// ForwardAuth asks an external service about each request. 2xx admits it, 3xx and 4xx go back to the client, and
// anything else fails closed with 503.
#pragma once

#include "platform/gateway/auth/provider.h"
#include "platform/gateway/auth/provider_settings.h"
#include "skerry/auth/internal/provider_client.h"

namespace skerry::platform::gateway {

class ForwardAuth final : public AuthProvider {
 public:
  ForwardAuth(ForwardAuthSettings settings, const auth::ProviderConnection& connection)
      : settings_(std::move(settings)), client_(connection) {}

  Task<auth::IdentityPtr> authenticate(RequestContext* context, AuthReply* reply) override;
  std::string expected() const override { return "valid credentials"; }

 private:
  Task<http::Response> ask(const RequestContext* context);

  const ForwardAuthSettings settings_;
  auth::internal::ProviderClient client_;
};

}  // namespace skerry::platform::gateway
