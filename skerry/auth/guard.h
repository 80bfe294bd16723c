// SPDX-License-Identifier: Apache-2.0
//
// Guard protects a service's HTTP routes and gRPC methods with an authenticator and a policy.
//
//   const auth::Guard guard(tokens, {.scopes = {"orders:read"}});
//   routes.use(guard.middleware());
//   auth::IdentityPtr caller = co_await guard.check(request);
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/auth/authenticator.h"
#include "skerry/auth/policy.h"
#include "skerry/grpc/dispatcher.h"
#include "skerry/http/middleware.h"

namespace skerry::auth {

namespace internal {
class GuardedRequest;
}

/// Thread-safe. Copies share the authenticator and its cache. Its middleware and its interceptor keep a copy, so the
/// guard may be a local variable.
class Guard {
 public:
  explicit Guard(std::shared_ptr<Authenticator> authenticator, Policy policy = {})
      : authenticator_(std::move(authenticator)), policy_(std::move(policy)) {}

  /// Returns the caller, never null. Fails with UNAUTHENTICATED, PERMISSION_DENIED or the authenticator's error. The
  /// guard and the argument must outlive the task.
  Task<IdentityPtr> check(const http::Request& request) const { return check_request(&request); }
  Task<IdentityPtr> check(grpc::ServerCall& call) const;

  /// Rejects requests that fail check(). A 401 response has a WWW-Authenticate header. Add it before the routes and
  /// groups that it covers; an earlier route stops the start, unless it is marked with http::public_route(). On a whole
  /// Service, it also covers native gRPC calls from the network, except health checks and reflection.
  http::Middleware middleware() const;
  /// Checks only the requests whose handler takes a Caller (skerry/auth/caller.h). All other routes stay public.
  http::Middleware identify() const;
  /// Rejects calls that fail check(), including local ones, unless the method's path starts with a public prefix.
  grpc::ServerInterceptor interceptor(std::vector<std::string> public_prefixes = {"/grpc.health.v1.Health/"}) const;

 private:
  friend class internal::GuardedRequest;
  http::Middleware described(http::Middleware middleware, bool checks_all) const;
  Task<IdentityPtr> authenticate(Credentials credentials) const;
  Task<IdentityPtr> check_request(const http::Request* request) const;
  Result<IdentityPtr> admit(IdentityPtr identity, const http::PathParameters& parameters) const;

  std::shared_ptr<Authenticator> authenticator_;
  Policy policy_;
};

}  // namespace skerry::auth
