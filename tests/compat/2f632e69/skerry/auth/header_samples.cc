// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers, compiled by a test.
#include "skerry/auth/caller.h"
#include "skerry/auth/guard.h"
#include "skerry/http/routes.h"

namespace skerry {

Task<> guard_sample(std::shared_ptr<auth::Authenticator> tokens, http::Routes& routes, http::Request request) {
  const auth::Guard guard(tokens, {.scopes = {"orders:read"}});
  routes.use(guard.middleware());
  auth::IdentityPtr caller = co_await guard.check(request);
}

void caller_sample(const auth::Guard& guard, http::Routes& routes) {
  routes.use(guard.identify());
  routes.get("/me", [](auth::Caller user) -> Task<http::Response> { co_return http::text(user.subject()); });
}

}  // namespace skerry
