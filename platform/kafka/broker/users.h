// SPDX-License-Identifier: Apache-2.0
//
// Users knows who may log in: the users of the broker's configuration, and those that clients have stored in the log.
// Thread-safe.
//
//   auto users = co_await Users::open(store, options.sasl);
//   sasl::Login login([&](const std::string& name) { return users->credentials(name); }, is_encrypted);
//   std::string reply = co_await users->step(&login, message);
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "platform/kafka/log/log_store.h"
#include "platform/kafka/sasl/login.h"
#include "platform/kafka/sasl_options.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry::platform::kafka {

/// PLAIN logins hash their passwords on at most this many threads, so that they cannot hold up the log's writes.
inline constexpr std::size_t kMaxConcurrentPasswordChecks = 2;

class Users {
 public:
  /// The store must outlive the result. Errors: INVALID_ARGUMENT for an invalid name or an empty password;
  /// FAILED_PRECONDITION if logins are required but there is no user.
  static Task<std::unique_ptr<Users>> open(log::LogStore& store, SaslOptions options);

  /// Replaces the configured users, all or nothing. Errors: INVALID_ARGUMENT as for open().
  Task<> configure(std::map<std::string, std::string> passwords);

  bool requires_login() const { return is_required_; }
  std::vector<sasl::Credential> credentials(const std::string& name) const;
  /// Sorted.
  std::vector<std::string> names() const;
  /// Login::step, off the worker if it is slow. The login must outlive the task.
  Task<std::string> step(sasl::Login* login, std::string message);

  /// Fails with kClusterAuthorizationFailed unless the connection with this login (null: none) may manage users.
  Result<> check_may_manage(const sasl::Login* login) const;
  /// For each mechanism, the new credential, or nullopt to delete the old one.
  using Changes = std::map<sasl::Scram, std::optional<sasl::Credential>>;
  /// All or nothing. Errors: kUnacceptableCredential for an invalid name, kResourceNotFound for deleting what does not
  /// exist, kPolicyViolation for a configured user, and those of LogStore::set_credentials.
  Task<> change(std::string name, Changes changes);

 private:
  Users(log::LogStore& store, const SaslOptions& options)
      : store_(store), is_required_(options.required), super_users_(options.super_users) {}

  bool is_configured(const std::string& name) const;

  log::LogStore& store_;
  const bool is_required_;
  const std::vector<std::string> super_users_;
  std::map<std::string, std::vector<sasl::Credential>> configured_;  // guarded by configured_mutex_
  Mutex changing_;
  Semaphore hashing_{kMaxConcurrentPasswordChecks};
  mutable std::mutex configured_mutex_;
};

}  // namespace skerry::platform::kafka
