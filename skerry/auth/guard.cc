// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/guard.h"

#include <algorithm>

namespace skerry::auth {

Result<IdentityPtr> Guard::admit(IdentityPtr identity, const http::PathParameters& parameters) const {
  if (!identity) return fail(Error::unauthenticated("authentication is required; send {}", authenticator_->expected()));
  if (Result<> allowed = policy_.check(*identity, parameters); !allowed) return fail(std::move(allowed));
  return identity;
}

Task<IdentityPtr> Guard::check_request(const http::Request* request) const {
  IdentityPtr identity = co_await authenticator_->authenticate(Credentials::of(*request));
  co_return co_await admit(std::move(identity), request->parameters);
}

Task<IdentityPtr> Guard::check(grpc::ServerCall& call) const {
  http::Headers headers;
  for (const auto& [key, value] : call.metadata()) {
    if (!grpc::is_binary_key(key)) co_await headers.add(key, value);
  }
  IdentityPtr identity = co_await authenticator_->authenticate({&headers, call.peer_identity()});
  co_return co_await admit(std::move(identity), {});
}

http::Middleware Guard::middleware() const {
  return http::Middleware([guard = *this](http::Request request, http::Next next) -> Task<http::Response> {
    const Result<IdentityPtr> caller = co_await guard.check(request).result();
    if (caller) co_return co_await next(std::move(request));
    const std::string challenge = guard.authenticator_->challenge(request.headers.contains("authorization"));
    if (caller.error().code() != Code::kUnauthenticated || challenge.empty()) co_return caller.error();
    http::Response response = http::error_response(caller.error());
    co_await response.headers.add("www-authenticate", challenge);
    co_return std::move(response);
  });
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
