// SPDX-License-Identifier: Apache-2.0
//
// FixedLogin is the one user of a server that has ServerOptions::login. Its token depends only on the login, so it
// stays valid across a restart. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::platform::etcd {

class FixedLogin {
 public:
  /// `login` is "NAME:PASSWORD".
  explicit FixedLogin(std::string_view login);

  /// Returns the token. Errors, here and below, are those that etcd has for its users.
  Result<std::string> authenticate(const std::string& user, const std::string& password) const;
  /// `method` is the path of a gRPC method.
  Result<> admit(std::string_view method, std::string_view token) const;

 private:
  std::string token_;
};

}  // namespace skerry::platform::etcd
