// SPDX-License-Identifier: Apache-2.0
//
// Caller is a handler parameter with the verified identity of whoever sent the request. An anonymous request gets 401,
// unless the parameter is a std::optional<Caller>; invalid credentials get 401 in both cases. The route needs a guard's
// identify() or middleware(), and is refused without one. The innermost guard names the caller, who must meet the
// policies of all guards. Each verifies a request at most once.
//
//   routes.use(guard.identify());
//   routes.get("/me", [](auth::Caller user) -> Task<http::Response> { co_return http::text(user.subject()); });
//
// The caller is verified before the request's body is parsed.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "skerry/auth/guard.h"
#include "skerry/http/internal/route_signature.h"

namespace skerry::auth {

/// Used like a pointer to its Identity. Cheap to copy, and may outlive the request.
class Caller {
 public:
  /// Precondition: `identity` is not null.
  explicit Caller(IdentityPtr identity) : identity_(std::move(identity)) {}

  const std::string& subject() const SKERRY_LIFETIME_BOUND { return identity_->subject; }
  const Identity& operator*() const SKERRY_LIFETIME_BOUND { return *identity_; }
  const Identity* operator->() const SKERRY_LIFETIME_BOUND { return identity_.get(); }

  /// For middleware and untyped handlers. They fail like Guard::check, and with INTERNAL if no guard is in front.
  static Task<Caller> take(http::Request& request);
  static Task<std::optional<Caller>> take_optional(http::Request& request);

  /// Used by the routes.
  static constexpr bool kIsTakenFirst = true;
  static void describe_route(http::internal::RouteSignature& signature, bool is_required = true);

 private:
  IdentityPtr identity_;
};

}  // namespace skerry::auth
