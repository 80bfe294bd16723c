// SPDX-License-Identifier: Apache-2.0
//
// BasicAuthenticator checks `Authorization: Basic` (RFC 7617) against bcrypt hashes. A correct password is remembered
// as a salted digest for five minutes, so that repeated requests do not pay for bcrypt.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "skerry/auth/authenticator.h"

namespace skerry::auth {

struct BasicUser {
  /// From PasswordHasher or `htpasswd -B`.
  std::string password_hash;
  std::vector<std::string> scopes = {};
  std::vector<std::string> roles = {};
};

class BasicAuthenticator final : public Authenticator {
 public:
  /// The realm must not contain quotes or backslashes.
  explicit BasicAuthenticator(std::map<std::string, BasicUser> users, std::string realm = "api");

  /// Also fails with RESOURCE_EXHAUSTED if too many passwords are being checked.
  Task<IdentityPtr> authenticate(Credentials credentials) override;
  std::string expected() const override { return "a user name and password"; }
  std::string challenge(bool rejected) const override;
  CredentialSource credential_source() const override { return {.scheme = "Basic"}; }

 private:
  struct State;
  const std::shared_ptr<State> state_;
  const std::string realm_;
};

}  // namespace skerry::auth
