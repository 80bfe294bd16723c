// SPDX-License-Identifier: Apache-2.0
//
// OidcLogin signs browsers in with OpenID Connect's authorization code flow and PKCE. Both a login in progress and the
// session are encrypted cookies, so any gateway with the same settings can serve the next request.
#pragma once

#include "platform/gateway/auth/provider.h"
#include "platform/gateway/auth/provider_settings.h"
#include "skerry/auth/internal/provider_client.h"
#include "skerry/auth/jwt_authenticator.h"
#include "skerry/http/cookie.h"

namespace skerry::platform::gateway {

class OidcLogin final : public AuthProvider {
 public:
  /// Precondition: the settings are valid.
  OidcLogin(const std::string& name, OidcSettings settings, const auth::ProviderConnection& connection);

  Task<auth::IdentityPtr> authenticate(RequestContext* context, AuthReply* reply) override;
  std::string expected() const override { return "the session cookie from a login in a browser"; }

  /// Redirects to the identity provider, and later back to the request's target.
  Task<http::Response> start(RequestContext* context);
  /// Serves the callback.
  Task<http::Response> finish(RequestContext* context);
  Task<http::Response> log_out(RequestContext* context);

  const std::string& callback_path() const { return callback_.path; }

 private:
  Task<auth::Claims> redeem(std::string code, std::string verifier, std::string nonce);
  Result<> set_session(http::Response& response, auth::Claims claims) const;
  Result<> check_origin(const http::Request& request) const;
  http::Cookie cookie(std::string name) const;
  std::string purpose(const std::string& cookie_name) const;
  Result<> set_sealed(http::Response& response, const std::string& name, std::string_view json,
                      std::chrono::seconds lifetime) const;
  /// Empty if the cookie is missing or forged.
  std::string read_sealed(const http::Request& request, const std::string& name) const;

  const OidcSettings settings_;
  const http::Uri callback_;
  const std::string origin_;
  const std::string session_cookie_;
  /// Followed by the login's state, so that several tabs can sign in at once.
  const std::string login_cookie_prefix_;
  auth::JwtAuthenticator id_tokens_;
  auth::internal::ProviderClient client_;
  auth::internal::IdentityCache sessions_;
};

/// Whether a browser is loading a page, and can therefore be redirected to a login.
bool is_page_navigation(const http::Request& request);

/// Precondition: the settings are valid.
std::string session_cookie_name(const std::string& provider, const OidcSettings& settings);

/// Removes the cookies of every OidcLogin, and leaves the others as they are.
void remove_login_cookies(http::Headers& headers);

}  // namespace skerry::platform::gateway
