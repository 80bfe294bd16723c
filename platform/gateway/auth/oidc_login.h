// SPDX-License-Identifier: Apache-2.0
//
// OidcLogin signs browsers in with OpenID Connect's authorization code flow and PKCE. Both a login in progress and the
// session are encrypted cookies, so any gateway with the same settings can serve the next request.
#pragma once

#include "platform/gateway/auth/login_cookies.h"
#include "platform/gateway/auth/provider.h"
#include "platform/gateway/auth/session_refresher.h"

namespace skerry::platform::gateway {

class OidcLogin final : public AuthProvider {
 public:
  /// Precondition: the settings are valid.
  OidcLogin(std::string name, const OidcSettings& settings, const auth::ProviderConnection& connection,
            std::size_t max_header_bytes);

  Task<auth::IdentityPtr> authenticate(RequestContext* context, AuthReply* reply) override;
  std::string expected() const override { return "the session cookie from a login in a browser"; }
  void report(std::vector<MechanismState>& states) const override;

  /// Redirects to the identity provider, and later back to the request's target.
  Task<http::Response> start(RequestContext* context);
  /// Serves the callback.
  Task<http::Response> finish(RequestContext* context);
  Task<http::Response> log_out(RequestContext* context);

  const std::string& callback_path() const { return origins_.front().path; }
  bool has_callback_on(const http::Request& request) const { return own_callback(request) != nullptr; }

 private:
  /// Null unless the session is valid. Refreshes it if that is due.
  Task<auth::IdentityPtr> resume(RequestContext* context, AuthReply* reply, std::string sealed);
  /// `note` travels in the login's state.
  Task<http::Response> redirect_to_provider(RequestContext* context, std::string target, std::string note);
  /// The callback on the request's host, or null.
  const http::Uri* own_callback(const http::Request& request) const;
  /// That one, or else `redirect_url`.
  const http::Uri& callback_of(const http::Request& request) const;
  std::string redirect_url_of(const http::Request& request) const;
  std::string origin_of(const http::Request& request) const;
  Result<> check_origin(const http::Request& request) const;

  const std::string name_;
  const std::shared_ptr<OidcClient> client_;
  const OidcSettings& settings_;
  /// `redirect_url`, and then the same on each of `other_origins`.
  std::vector<http::Uri> origins_;
  const LoginCookies cookies_;
  const std::shared_ptr<SessionRefresher> refresher_;
  auth::internal::IdentityCache sessions_;
};

/// Whether a browser is loading a page, and can therefore be redirected to a login.
bool is_page_navigation(const http::Request& request);

}  // namespace skerry::platform::gateway
