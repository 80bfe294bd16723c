// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/basic_authenticator.h"

#include "skerry/async/single_flight.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/identity_cache.h"
#include "skerry/auth/password.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"

namespace skerry::auth {

struct BasicAuthenticator::State {
  static constexpr std::chrono::minutes kCacheTtl{5};

  explicit State(std::map<std::string, BasicUser> given) : users(std::move(given)) {}

  Task<IdentityPtr> check(std::string pair, std::string digest) {
    const std::size_t colon = pair.find(':');
    const auto user = users.find(pair.substr(0, colon));
    // An unknown name is checked against another user's hash, so that the response takes equally long.
    const auto compared = user == users.end() ? users.begin() : user;
    const std::string hash = users.empty() ? "" : compared->second.password_hash;
    const bool matches = co_await hasher.verify(hash, pair.substr(colon + 1));
    if (!matches || user == users.end()) co_return Error::unauthenticated("wrong user name or password");
    IdentityPtr identity = std::make_shared<const Identity>(
        Identity{.subject = user->first, .scopes = user->second.scopes, .roles = user->second.roles});
    cache.put(digest, identity, system_now() + kCacheTtl);
    co_return std::move(identity);
  }

  const std::map<std::string, BasicUser> users;
  const std::string salt = internal::random_bytes();
  PasswordHasher hasher;
  internal::IdentityCache cache;
  SingleFlight<std::string, IdentityPtr> checks;
};

BasicAuthenticator::BasicAuthenticator(std::map<std::string, BasicUser> users, std::string realm)
    : state_(std::make_shared<State>(std::move(users))), realm_(std::move(realm)) {}

Task<IdentityPtr> BasicAuthenticator::authenticate(Credentials credentials) {
  const std::string_view encoded = co_await credentials.authorization("basic");
  if (encoded.empty()) co_return IdentityPtr();
  const std::string pair = base64_decode(encoded).value_or("");
  if (!pair.contains(':')) co_return Error::unauthenticated("malformed credentials; expected NAME:PASSWORD in Base64");
  const std::string digest = internal::sha256(state_->salt + pair);
  if (IdentityPtr cached = state_->cache.find(digest)) co_return std::move(cached);
  co_return co_await state_->checks.run(digest, [state = state_, pair, digest] { return state->check(pair, digest); });
}

std::string BasicAuthenticator::challenge(bool /*rejected*/) const {
  return fmt::format(R"(Basic realm="{}", charset="UTF-8")", realm_);
}

}  // namespace skerry::auth
