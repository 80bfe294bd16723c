// SPDX-License-Identifier: Apache-2.0
//
// Gate stands in front of the dashboard's routes. It refuses foreign Host and Origin values and, if the dashboard has a
// token, API requests without that token or a session. A browser gets a session cookie by posting the token to
// /api/session. The page's own files hold no data, so they need no token. Thread-safe.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "skerry/auth/internal/port_guard.h"
#include "skerry/http/routes.h"

namespace skerry::platform::dashboard {

inline constexpr std::chrono::hours kSessionLifetime{7 * 24};
inline constexpr std::size_t kMaxActorBytes = 100;

class Gate {
 public:
  explicit Gate(auth::internal::PortGuard guard) : guard_(std::move(guard)) {}

  /// Adds /api/session. The gate must outlive the routes.
  void add_routes(http::Routes& routes) const;
  /// Middleware for all routes: checks Host and Origin, and adds the security headers.
  Task<http::Response> check_site(http::Request request, http::Next next) const;
  /// Middleware for the API: checks the token or session, and names the request's actor (actor_of).
  Task<http::Response> check_visitor(http::Request request, http::Next next) const;

 private:
  /// The name given at sign-in, which may be empty, or nullopt without a valid session.
  std::optional<std::string> session_of(const http::Request& request) const;
  Task<http::Response> describe_session(http::Request request) const;
  Task<http::Response> sign_in(http::Request request) const;

  const auth::internal::PortGuard guard_;
};

}  // namespace skerry::platform::dashboard
