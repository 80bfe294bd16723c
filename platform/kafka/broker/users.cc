// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/broker/users.h"

#include <algorithm>
#include <set>
#include <utility>

#include "platform/kafka/protocol/errors.h"
#include "skerry/async/blocking.h"
#include "skerry/base/defer.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::kafka {
namespace {

using protocol::ErrorCode;
using protocol::kafka_error;

Result<> check_user_name(const std::string& name) {
  if (!name.empty() && name.size() <= sasl::kMaxUserNameBytes && !name.contains('\0')) return {};
  return fail(kafka_error(ErrorCode::kUnacceptableCredential, "a user name must have 1 to {} bytes, none of them NUL",
                          sasl::kMaxUserNameBytes));
}

}  // namespace

Task<std::unique_ptr<Users>> Users::open(log::LogStore& store, SaslOptions options) {
  std::unique_ptr<Users> users(new Users(store, options));
  co_await users->configure(options.passwords);
  const bool has_users = !users->names().empty();
  if (options.required && !has_users)
    co_await Error::failed_precondition(
        "logins are required, but the broker has no users; list some with --users FILE");
  if (!options.required && has_users)
    skerry::log::warning("the broker has users but requires no login; start it with --sasl to require one");
  co_return std::move(users);
}

Task<> Users::configure(std::map<std::string, std::string> passwords) {
  std::map<std::string, std::vector<sasl::Credential>> hashed;
  for (const auto& user : passwords) {
    co_await check_user_name(user.first);
    if (user.second.empty()) co_await Error::invalid_argument("user {} has an empty password; set one", user.first);
    co_await blocking([&] {
      for (const sasl::Scram mechanism : sasl::kScrams)
        hashed[user.first].push_back(sasl::credential_for(mechanism, user.second));
    });
  }
  const std::lock_guard lock(configured_mutex_);
  configured_ = std::move(hashed);
}

bool Users::is_configured(const std::string& name) const {
  const std::lock_guard lock(configured_mutex_);
  return configured_.contains(name);
}

std::vector<sasl::Credential> Users::credentials(const std::string& name) const {
  const std::lock_guard lock(configured_mutex_);
  const auto found = configured_.find(name);
  return found != configured_.end() ? found->second : store_.credentials(name);
}

std::vector<std::string> Users::names() const {
  const std::vector<std::string> stored = store_.users();
  std::set<std::string> all(stored.begin(), stored.end());
  const std::lock_guard lock(configured_mutex_);
  for (const auto& user : configured_) all.insert(user.first);
  return {all.begin(), all.end()};
}

Task<std::string> Users::step(sasl::Login* login, std::string message) {
  if (!login->is_slow()) co_return co_await login->step(message);
  co_await hashing_.acquire();
  const Defer release([this] { hashing_.release(); });
  co_return co_await blocking([&] { return login->step(message); });
}

Result<> Users::check_may_manage(const sasl::Login* login) const {
  if (login == nullptr || std::ranges::find(super_users_, login->user()) != super_users_.end()) return {};
  return fail(kafka_error(ErrorCode::kClusterAuthorizationFailed,
                          "user {} may not manage users; log in as one that --super-user names", login->user()));
}

Task<> Users::change(std::string name, Changes changes) {
  co_await check_user_name(name);
  if (is_configured(name)) {
    co_await kafka_error(ErrorCode::kPolicyViolation,
                         "user {} comes from the broker's --users file; edit the file instead", name);
  }
  const auto guard = co_await changing_.lock();
  std::vector<sasl::Credential> stored = store_.credentials(name);
  for (auto& change : changes) {
    const auto is_replaced = [&](const sasl::Credential& old) { return old.mechanism == change.first; };
    const bool existed = std::erase_if(stored, is_replaced) > 0;
    if (!change.second && !existed)
      co_await kafka_error(ErrorCode::kResourceNotFound, "user {} has no {} credential", name, name_of(change.first));
    if (change.second) stored.push_back(*std::move(change.second));
  }
  co_await store_.set_credentials(std::move(name), std::move(stored));
}

}  // namespace skerry::platform::kafka
