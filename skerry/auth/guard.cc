// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/guard.h"

#include <algorithm>

#include "skerry/auth/internal/credential_schemes.h"
#include "skerry/auth/internal/guarded_request.h"
#include "skerry/auth/internal/test_callers.h"
#include "skerry/http/internal/error_responses.h"
#include "skerry/http/internal/guard_collector.h"
#include "skerry/http/internal/route_signature.h"

namespace skerry::auth {
namespace {

Task<IdentityPtr> known_identity(IdentityPtr identity) { co_return std::move(identity); }

Task<http::Response> run_if_admitted(const internal::GuardedRequest* guarded, http::Request request, http::Next next) {
  const Result<IdentityPtr> caller = co_await guarded->check(&request, true).result();
  if (caller) co_return co_await next(std::move(request));
  if (caller.error().detail(http::internal::kChallengeDetail).empty()) co_return caller.error();
  // A response, so that the challenge survives middleware that converts errors in its own way.
  co_return http::internal::propagated_error_response(caller.error());
}

}  // namespace

Task<IdentityPtr> Guard::authenticate(Credentials credentials) const {
  if (const internal::TestCallerReader read = internal::test_caller_reader) {
    if (IdentityPtr identity = read(*credentials.headers)) return known_identity(std::move(identity));
  }
  return authenticator_->authenticate(credentials);
}

Result<IdentityPtr> Guard::admit(IdentityPtr identity, const http::PathParameters& parameters) const {
  if (!identity) return fail(Error::unauthenticated("authentication is required; send {}", authenticator_->expected()));
  if (Result<> allowed = policy_.check(*identity, parameters); !allowed) return fail(std::move(allowed));
  return identity;
}

Task<IdentityPtr> Guard::check_request(const http::Request* request) const {
  IdentityPtr identity = co_await authenticate(Credentials::of(*request));
  co_return co_await admit(std::move(identity), request->parameters);
}

Task<IdentityPtr> Guard::check(grpc::ServerCall& call) const {
  http::Headers headers;
  for (const auto& [key, value] : call.metadata()) {
    if (!grpc::is_binary_key(key)) co_await headers.add(key, value);
  }
  IdentityPtr identity = co_await authenticate({&headers, call.peer_identity()});
  co_return co_await admit(std::move(identity), {});
}

http::Middleware Guard::described(http::Middleware middleware, bool checks_all) const {
  const bool has_policy = internal::has_conditions(policy_);
  const auto describe = [=, authenticator = authenticator_](http::internal::RouteSignature& signature) {
    if (signature.replays_responses) {
      signature.refusals.emplace_back("a replay would bypass the guard; add the guard before http::idempotent");
    }
    auto& added = signature.authentications.emplace_back();
    const bool is_caller_taken =
        std::ranges::count(signature.provided, std::type_index(typeid(internal::TakenCaller))) > 0;
    added.is_read = checks_all || (has_policy && is_caller_taken);
    added.is_required = checks_all;
    added.has_policy = has_policy;
    if (authenticator) {
      added.schemes = internal::security_schemes(authenticator->credential_source());
    } else {
      signature.defects.emplace_back("its guard's authenticator is null; create it before the guard");
    }
  };
  return http::internal::with_description(std::move(middleware), describe);
}

http::Middleware Guard::middleware() const {
  http::Middleware check_all([guard = *this](http::Request&& request, http::Next next) {
    const internal::GuardedRequest& guarded = internal::GuardedRequest::attach(request, guard);
    return run_if_admitted(&guarded, std::move(request), next);
  });
  return described(std::move(check_all), true);
}

http::Middleware Guard::identify() const {
  const auto attach_guard = [guard = *this](http::Request&& request, http::Next next) {
    const internal::GuardedRequest& guarded = internal::GuardedRequest::attach(request, guard);
    return guarded.must_check_now() ? run_if_admitted(&guarded, std::move(request), next) : next(std::move(request));
  };
  return described(http::internal::no_guard<http::internal::AdmitsAll>(attach_guard), false);
}

grpc::ServerInterceptor Guard::interceptor(std::vector<std::string> public_prefixes) const {
  return grpc::ServerInterceptor(
      [guard = *this, prefixes = std::move(public_prefixes)](grpc::ServerCall& call, grpc::ServerNext next) -> Task<> {
        const auto covers_call = [&](const std::string& prefix) { return call.method().path.starts_with(prefix); };
        if (std::ranges::none_of(prefixes, covers_call)) co_await guard.check(call);
        co_await next();
      });
}

}  // namespace skerry::auth
