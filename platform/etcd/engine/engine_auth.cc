// SPDX-License-Identifier: Apache-2.0
//
// Who calls the engine, and what it lets them do.
#include <sys/random.h>

#include <array>

#include "platform/etcd/engine/engine.h"
#include "platform/etcd/protocol/errors.h"
#include "skerry/async/blocking.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::etcd {
namespace {

constexpr std::size_t kTokenBytes = 16;

// Not by random_u64, which is not for secrets.
std::string new_token() {
  std::array<char, kTokenBytes> bytes{};
  SKERRY_CHECK(getrandom(bytes.data(), bytes.size(), 0) == kTokenBytes, "so few bytes are always given whole");
  return hex_encode({bytes.data(), bytes.size()});
}

}  // namespace

Result<storage::Caller> Engine::identify(const Credentials& credentials) {
  storage::Caller caller;
  if (!machine_.auth().enabled()) return caller;
  if (!credentials.token.empty()) {
    const std::string* user = tokens_.find(credentials.token, steady_now());
    if (user == nullptr) return fail(errors::invalid_auth_token());
    caller.set_user(*user);
  } else {
    caller.set_user(std::string(credentials.certificate_name));
  }
  if (!caller.user().empty()) caller.set_auth_revision(machine_.auth().revision());
  return caller;
}

Result<> Engine::authorize(storage::Entry& entry) {
  if (!auth_enabled_.load(std::memory_order_acquire)) return {};
  const Credentials credentials = credentials_of_call();
  std::lock_guard lock(mutex_);
  if (!machine_.auth().enabled()) return {};
  auto caller = identify(credentials);
  if (!caller) return fail(std::move(caller));
  *entry.mutable_caller() = *std::move(caller);
  return machine_.access_of(entry.caller()).check(entry);
}

Result<> Engine::require_name() {
  return read_auth([](const AuthStore& auth, const storage::Caller& caller) { return auth.check_named(caller); });
}

Result<> Engine::require_root() {
  return read_auth([](const AuthStore& auth, const storage::Caller& caller) { return auth.check_root(caller); });
}

// What was applied of users and roles: tokens whose user is gone or has a new password are worth nothing any more.
void Engine::follow_auth(const storage::AuthCommand& command) {
  auth_enabled_.store(machine_.auth().enabled(), std::memory_order_release);
  if (command.has_disable()) tokens_.clear();
  if (command.has_user_delete()) tokens_.drop_user(command.user_delete().name());
  if (command.has_user_change_password()) tokens_.drop_user(command.user_change_password().name());
}

// ---- passwords

// As the API has a hash: in base64.
Task<std::string> Engine::hashed(std::string password) {
  const auto hash = [&] { return blocking([&] { return hash_password(password, options_.bcrypt_cost); }); };
  co_return base64_encode(co_await passwords_(hash));
}

Task<storage::AuthCommand> Engine::without_password(storage::AuthCommand command) {
  if (command.has_user_add()) {
    auto& request = *command.mutable_user_add();
    if (!request.options().no_password()) request.set_hashedpassword(co_await hashed(request.password()));
    request.clear_password();
  }
  if (command.has_user_change_password()) {
    auto& request = *command.mutable_user_change_password();
    // Without a password the request may bring a hash.
    if (!request.password().empty()) request.set_hashedpassword(co_await hashed(request.password()));
    request.clear_password();
  }
  co_return std::move(command);
}

Result<Engine::KnownPassword> Engine::password_of(const std::string& user) {
  std::lock_guard lock(mutex_);
  const AuthStore& auth = machine_.auth();
  if (!auth.enabled()) return fail(errors::auth_not_enabled());
  const storage::AuthUser* known = auth.find_user(user);
  if (known == nullptr) return KnownPassword{.auth_revision = auth.revision()};
  if (known->options().no_password()) return fail(errors::user_without_password());
  return KnownPassword{.hash = known->password_hash(), .auth_revision = auth.revision()};
}

// A wrong name takes as long as a wrong password, so that nobody finds out which names there are.
Task<bool> Engine::is_password(std::string password, std::string hash) {
  co_return co_await passwords_([&] {
    return blocking([&] {
      if (!hash.empty()) return is_password_of(hash, password);
      std::ignore = hash_password(password, options_.bcrypt_cost);
      return false;
    });
  });
}

// Nothing when users or roles have changed since that revision.
std::optional<std::string> Engine::assign_token(const std::string& user, std::uint64_t auth_revision) {
  std::string token = new_token();
  std::lock_guard lock(mutex_);
  if (!machine_.auth().enabled() || machine_.auth().revision() != auth_revision) return std::nullopt;
  tokens_.add(token, user, steady_now());
  return token;
}

Task<std::string> Engine::authenticate(std::string user, std::string password) {
  while (true) {
    const KnownPassword known = co_await password_of(user);
    if (!co_await is_password(password, known.hash)) co_await errors::auth_failed();
    if (auto token = assign_token(user, known.auth_revision)) co_return *std::move(token);
    // Perhaps it was this user's password that changed.
  }
}

}  // namespace skerry::platform::etcd
