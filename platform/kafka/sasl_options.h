// SPDX-License-Identifier: Apache-2.0
//
// The broker's authentication settings, passed as ServerOptions::sasl. Clients log in with SCRAM-SHA-256 or
// SCRAM-SHA-512, or over TLS also with PLAIN. There are no ACLs: a user who has logged in may use every topic and
// group.
//
//   kafka::SaslOptions sasl{.required = true, .passwords = {{"admin", password}}, .super_users = {"admin"}};
#pragma once

#include <map>
#include <string>
#include <vector>

namespace skerry::platform::kafka {

struct SaslOptions {
  /// Every connection must log in. If false, none can, and any client may manage the stored users.
  bool required = false;
  /// Users by name, besides those that clients have stored (AlterUserScramCredentials). They hide stored users of the
  /// same name, and clients cannot change them.
  std::map<std::string, std::string> passwords = {};
  /// The users who may list, create, change and delete users.
  std::vector<std::string> super_users = {};
};

}  // namespace skerry::platform::kafka
