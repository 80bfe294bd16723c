// SPDX-License-Identifier: Apache-2.0
//
// SignIn checks passwords, issues tokens and publishes the key that verifies them. The signing key is in the database,
// so all instances share it and tokens survive a restart. Users have no password until `admin` sets one.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "examples/shop/user/user_store.h"

#include "skerry/auth/guard.h"
#include "skerry/auth/key.h"
#include "skerry/auth/password.h"

namespace shop {

/// Thread-safe once open.
class SignIn {
 public:
  explicit SignIn(std::shared_ptr<UserStore> store) : store_(std::move(store)) {}

  /// Precondition: the store is open.
  skerry::Task<> open(std::string admin_password);

  /// POST /api/login with {"user_id", "password"}.
  skerry::Task<skerry::http::Response> log_in(skerry::http::Request request);
  /// PUT /api/users/{id}/password with {"password"}. A user, unlike `admin`, also sends "current_password".
  skerry::Task<skerry::http::Response> set_password(skerry::http::Request request);
  /// GET /.well-known/jwks.json
  skerry::Task<skerry::http::Response> public_keys();

 private:
  skerry::Task<> check_password(std::string user_id, std::string password);

  const std::shared_ptr<UserStore> store_;
  skerry::auth::PasswordHasher hasher_;
  std::string admin_hash_;
  std::optional<skerry::auth::Key> key_;
  std::optional<skerry::auth::Guard> guard_;
};

}  // namespace shop
