// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator/run/identity_provider.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "skerry/auth/jwt.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

// It is made at the start of the system, from seeded randomness, and every run inherits it.
const auth::Key& provider_key() {
  static const auth::Key key = auth::Key::generate().value();
  return key;
}

}  // namespace

sim::SetUp identity_provider(std::string issuer) {
  return [issuer = std::move(issuer)](Service& app) {
    const std::string base(trim_end(issuer, "/"));
    const std::string discovery =
        boost::json::serialize(boost::json::object{{"issuer", issuer}, {"jwks_uri", base + "/jwks"}});
    // Settings may name the address of the keys, whatever it is.
    app.get("/{path...}",
            [discovery, keys = auth::Key::to_jwks({provider_key()})](http::Request request) -> Task<http::Response> {
              co_return http::json(request.path().ends_with("/openid-configuration") ? discovery : keys);
            });
  };
}

Result<std::string> token_of(const std::string& issuer, const auth::Identity& identity, std::string audience) {
  if (issuer.empty()) return fail(Error::failed_precondition("sign_in() needs System::identity_provider()"));
  return auth::sign_jwt(provider_key(), identity, {issuer, std::move(audience), std::chrono::days(1)});
}

}  // namespace skerry::platform::simulator
