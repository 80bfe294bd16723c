// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/introspection.h"

#include <algorithm>

#include "skerry/async/single_flight.h"
#include "skerry/auth/internal/bound_token.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/identity_cache.h"
#include "skerry/auth/internal/provider_client.h"
#include "skerry/auth/jwt.h"
#include "skerry/base/clock.h"
#include "skerry/http/internal/characters.h"

namespace skerry::auth {

struct IntrospectionAuthenticator::State {
  explicit State(IntrospectionOptions given) : options(std::move(given)), client(options.connection) {}

  Task<Claims> ask(std::string token) {
    http::Query form;
    form.add("token", std::move(token));
    form.add("token_type_hint", "access_token");
    const http::Response response =
        co_await client.post(options.url, std::move(form), options.client_id, options.client_secret);
    std::optional<Claims> claims = parse_claims(response.body.bytes());
    // Some providers respond to a token in a foreign format with an error.
    if (response.status == 400 && response.body.bytes().contains("unsupported_token_type")) co_return Claims();
    if (response.status != 200 || !claims || !claims->contains("active")) {
      co_return Error::unavailable(
          "invalid introspection response with status {}; check the URL and the client credentials", response.status);
    }
    co_return *std::move(claims);
  }

  Task<IdentityPtr> introspect(std::string token, std::string digest) {
    Result<Claims> claims = co_await ask(std::move(token)).result();
    if (!claims) co_return client.report_failure(options.url, claims.error());
    Identity answer{.claims = *std::move(claims)};
    const auto now = system_now();
    const auto expiry = time_claim(answer, "exp");
    if (answer.claim("active") != "true" || (expiry && *expiry <= now))
      co_return Error::unauthenticated("the token is not active; request a new one");
    const std::string_view type = answer.claim("token_type");
    if (!type.empty() && type != "access_token" && !http::internal::equals_ignoring_case(type, "bearer")) {
      co_return Error::unauthenticated("the token is not a bearer access token");
    }
    if (!options.accept_bound_tokens) co_await internal::check_not_bound(answer.claims);
    if (!options.audience.empty() && !has_claim(answer, "aud", options.audience))
      co_return Error::unauthenticated("the token is for another audience");
    IdentityPtr identity =
        std::make_shared<const Identity>(co_await make_identity(std::move(answer.claims), options.claim_names));
    auto cached_until = now + options.cache_ttl;
    if (expiry && *expiry < cached_until) cached_until = *expiry;
    cache.put(digest, identity, cached_until);
    co_return std::move(identity);
  }

  const IntrospectionOptions options;
  internal::ProviderClient client;
  internal::IdentityCache cache;
  SingleFlight<std::string, IdentityPtr> calls;
};

IntrospectionAuthenticator::IntrospectionAuthenticator(IntrospectionOptions options)
    : BearerAuthenticator(options.source), state_(std::make_shared<State>(std::move(options))) {}

Task<IdentityPtr> IntrospectionAuthenticator::authenticate(Credentials credentials) {
  const std::string_view token = co_await presented_token(credentials);
  if (token.empty()) co_return IdentityPtr();
  if (token.size() > kMaxTokenBytes)
    co_return Error::unauthenticated("the token is larger than {} bytes", kMaxTokenBytes);
  const std::string digest = internal::sha256(token);
  if (IdentityPtr cached = state_->cache.find(digest)) co_return std::move(cached);
  co_return co_await state_->calls.run(
      digest, [state = state_, copy = std::string(token), digest] { return state->introspect(copy, digest); });
}

}  // namespace skerry::auth
