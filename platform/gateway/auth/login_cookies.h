// SPDX-License-Identifier: Apache-2.0
//
// LoginCookies reads and writes the encrypted cookies of one OidcLogin. A session that is too large for one cookie
// continues in NAME.1, NAME.2 and so on, and its first cookie starts with their number and a dot. Thread-safe.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "platform/gateway/auth/login_session.h"
#include "platform/gateway/auth/provider_settings.h"
#include "skerry/http/cookie.h"

namespace skerry::platform::gateway {

class LoginCookies {
 public:
  /// A session may fill three quarters of `max_header_bytes`.
  LoginCookies(const std::string& provider, const OidcSettings& settings, std::size_t max_header_bytes);

  /// The session's encrypted text. Empty if the request has none.
  std::string sealed_session(const http::Request& request) const;
  std::optional<LoginSession> open_session(std::string_view sealed) const;
  Result<> set_session(const http::Request& request, http::Response& response, const LoginSession& session) const;
  Result<> delete_session(const http::Request& request, http::Response& response) const;

  /// Each login in progress has its own cookie, so that several tabs can sign in at once.
  Result<> set_pending(const http::Request& request, http::Response& response, std::string_view state,
                       std::string_view json, std::chrono::seconds lifetime) const;
  /// Empty if the cookie is missing or forged.
  std::string pending(const http::Request& request, std::string_view state) const;
  Result<> delete_pending(http::Response& response, std::string_view state) const;

  std::string seal(std::string_view name, std::string_view plain) const;
  /// Empty unless `text` was sealed with that name.
  std::string unseal(std::string_view name, std::string_view text) const;

 private:
  http::Cookie cookie(std::string name) const { return {.name = std::move(name), .secure = is_secure_}; }
  std::string part_name(std::size_t part) const;
  std::string pending_name(std::string_view state) const;
  Result<> delete_parts(const http::Request& request, http::Response& response, std::size_t first) const;

  const std::string name_;
  const std::string secret_;
  const std::string client_;
  const bool is_secure_;
  const std::size_t max_session_bytes_;
};

/// Precondition: the settings are valid.
std::string session_cookie_name(const std::string& provider, const OidcSettings& settings);

/// Removes the cookies of every OidcLogin, and leaves the others as they are.
void remove_login_cookies(http::Headers& headers);

}  // namespace skerry::platform::gateway
