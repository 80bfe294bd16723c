// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers, compiled by a test.
#include "skerry/auth/guard.h"
#include "skerry/http/routes.h"

namespace skerry {

Task<> guard_sample(std::shared_ptr<auth::Authenticator> tokens, http::Routes& routes, http::Request request) {
  const auth::Guard guard(tokens, {.scopes = {"orders:read"}});
  routes.use(guard.middleware());
  auth::IdentityPtr caller = co_await guard.check(request);
}

}  // namespace skerry
