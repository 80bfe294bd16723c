// SPDX-License-Identifier: Apache-2.0
//
// The users service: accounts, signing in, profiles, and who follows whom.
#pragma once

#include "examples/conduit/api.h"

namespace conduit {

/// bcrypt takes at most 72 bytes, and lengths count characters, so a password is printable ASCII.
constexpr auto password_field(auto member) { return field(member).length(8, 72).pattern("[ -~]+"); }

struct Login {
  std::string email, password;
  static constexpr auto kRules = rules(field(&Login::email).email(), password_field(&Login::password));
};
BOOST_DESCRIBE_STRUCT(Login, (), (email, password))

struct NewUser : Login {
  std::string username;
  static constexpr auto kRules = rules(name_field(&NewUser::username));
};
BOOST_DESCRIBE_STRUCT(NewUser, (Login), (username))

struct UserChange {
  std::optional<std::string> email, password, username;
  Patch<std::string> bio, image;
  static constexpr auto kRules =
      rules(field(&UserChange::email).email(), password_field(&UserChange::password), name_field(&UserChange::username),
            text_field(&UserChange::bio, 0, 2000), text_field(&UserChange::image, 0, 2000));
};
BOOST_DESCRIBE_STRUCT(UserChange, (), (email, password, username, bio, image))

struct User {
  std::string email, username, token;
  std::optional<std::string> bio, image;
  static constexpr auto kJsonNulls = JsonNulls::kWrite;
};
BOOST_DESCRIBE_STRUCT(User, (), (email, username, token, bio, image))

/// The specification wraps each body, as in {"user": {...}}.
template <class T>
using UserBody = Keyed<"user", T>;
using ProfileBody = Keyed<"profile", Profile>;

using ProfilePath = Keyed<"username", std::string, kNameRules>;

void set_up_users(Service& app);

}  // namespace conduit
