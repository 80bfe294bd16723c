// SPDX-License-Identifier: Apache-2.0
//
// Identity describes an authenticated caller. It has the same form for every kind of credentials: a token, an API key,
// a password or a client certificate.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::auth {

/// Claims as text. A nested claim has a dotted name ("realm_access.roles"), and an array has one value per element.
using Claims = std::map<std::string, std::vector<std::string>, std::less<>>;

struct Identity {
  /// Who is calling: a token's `sub`, the owner of an API key, a user name, or the name in a certificate.
  std::string subject = {};
  /// The public ID of the API key. Empty for other credentials.
  std::string key_id = {};
  std::vector<std::string> scopes = {};
  std::vector<std::string> roles = {};
  Claims claims = {};

  bool has_scope(std::string_view scope) const;
  bool has_role(std::string_view role) const;
  /// Returns the first value of a claim, or an empty view.
  std::string_view claim(std::string_view name) const;

  friend bool operator==(const Identity&, const Identity&) = default;
};

/// Identities are immutable and shared, so that a cached one costs no copy. Null stands for an anonymous caller.
using IdentityPtr = std::shared_ptr<const Identity>;

}  // namespace skerry::auth
