// SPDX-License-Identifier: Apache-2.0
//
// The headers in which the gateway tells a service who is calling (docs/operate/gateway/authentication.md). The gateway
// removes them from every client's request, so a service can trust them if outsiders can reach it only through the
// gateway.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/auth/authenticator.h"

namespace skerry::auth {

inline constexpr std::string_view kIdentityHeaderPrefix = "x-skerry-auth-";

/// Appends the identity's non-empty fields, and those of its claims that are listed.
void add_identity_headers(http::Headers& headers, const Identity& identity,
                          const std::vector<std::string>& claims = {});

/// Reads the headers without verifying anything. The subject is empty for an anonymous request.
Identity read_identity_headers(const http::Headers& headers);

/// Trusts the identity headers.
class GatewayAuthenticator final : public Authenticator {
 public:
  Task<IdentityPtr> authenticate(Credentials credentials) override;
  std::string expected() const override { return "the request through the gateway"; }
};

}  // namespace skerry::auth
