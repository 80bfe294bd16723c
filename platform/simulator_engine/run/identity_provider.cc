// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/identity_provider.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <map>

#include "platform/simulator_engine/stage/stage.h"
#include "skerry/auth/jwt.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

// It is made at the start of the system, from seeded randomness, and every run inherits it.
const auth::Key& key_of(const sim::SystemParts::Provider& provider) {
  static std::map<std::string, auth::Key> keys;
  // For RSA, OpenSSL also seeds a generator of its own, which it then does not use.
  const Stage::Acting simulator(nullptr);
  if (!keys.contains(provider.issuer)) keys.emplace(provider.issuer, auth::Key::generate(provider.algorithm).value());
  return keys.at(provider.issuer);
}

}  // namespace

Result<sim::SetUp> identity_provider(const sim::SystemParts::Provider& provider) {
  if (!auth::is_supported_algorithm(provider.algorithm) || provider.algorithm.starts_with("HS"))
    return fail(Error::invalid_argument(
        "identity_provider(): expected an algorithm with a public key, such as RS256, got '{}'", provider.algorithm));
  return [provider](Service& app) {
    const std::string& issuer = provider.issuer;
    const std::string base(trim_end(issuer, "/"));
    const std::string discovery =
        boost::json::serialize(boost::json::object{{"issuer", issuer}, {"jwks_uri", base + "/jwks"}});
    // Settings may name the address of the keys, whatever it is.
    app.get("/{path...}",
            [discovery, keys = auth::Key::to_jwks({key_of(provider)})](http::Request request) -> Task<http::Response> {
              co_return http::json(request.path().ends_with("/openid-configuration") ? discovery : keys);
            });
  };
}

Result<std::string> token_of(const sim::SystemParts::Provider& provider, const auth::Identity& identity,
                             std::string audience) {
  return auth::sign_jwt(key_of(provider), identity, {provider.issuer, std::move(audience), std::chrono::days(1)});
}

}  // namespace skerry::platform::simulator
