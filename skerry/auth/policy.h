// SPDX-License-Identifier: Apache-2.0
//
// A Policy says what an authenticated caller needs. Every condition that is set must hold. Conditions on
// claims inside one array of objects, such as "orgs.id" and "orgs.role", must hold for the same element.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/auth/identity.h"
#include "skerry/base/result.h"

namespace skerry::auth {

/// In `subjects` and `claims`, the value "{name}" stands for the request's path parameter of that name.
struct Policy {
  /// The caller needs all of these scopes.
  std::vector<std::string> scopes = {};
  /// The caller needs one of these roles.
  std::vector<std::string> roles = {};
  /// The caller must be one of these subjects.
  std::vector<std::string> subjects = {};
  /// Each of these claims must have one of the listed values.
  std::map<std::string, std::vector<std::string>> claims = {};

  /// Fails with PERMISSION_DENIED and names the first unmet condition.
  Result<> check(const Identity& identity,
                 const std::vector<std::pair<std::string, std::string>>& parameters = {}) const;
};

/// Returns "name" for "{name}", and an empty view for a literal value.
std::string_view parameter_name(std::string_view value);

}  // namespace skerry::auth
