// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/policy.h"

#include <algorithm>

#include "skerry/auth/claims.h"

namespace skerry::auth {

std::string_view parameter_name(std::string_view value) {
  return value.starts_with('{') && value.ends_with('}') ? value.substr(1, value.size() - 2) : std::string_view();
}

Result<> Policy::check(const Identity& identity,
                       const std::vector<std::pair<std::string, std::string>>& parameters) const {
  const auto any_value = [&](const std::vector<std::string>& values, const auto& matches) {
    return std::ranges::any_of(values, [&](const std::string& value) {
      const std::string_view name = parameter_name(value);
      if (name.empty()) return matches(value);
      const auto found = std::ranges::find(parameters, name, &std::pair<std::string, std::string>::first);
      return found != parameters.end() && !found->second.empty() && matches(found->second);
    });
  };
  for (const std::string& scope : scopes) {
    if (!identity.has_scope(scope)) return fail(Error::permission_denied("this request needs the scope \"{}\"", scope));
  }
  if (!roles.empty() && std::ranges::none_of(roles, [&](const std::string& role) { return identity.has_role(role); })) {
    return fail(Error::permission_denied("this request needs a role such as \"{}\"", roles.front()));
  }
  if (!subjects.empty() && !any_value(subjects, [&](const std::string& value) { return value == identity.subject; })) {
    return fail(Error::permission_denied("this request is reserved for another caller"));
  }
  for (const auto& claim : claims) {
    if (!any_value(claim.second, [&](const std::string& value) { return has_claim(identity, claim.first, value); })) {
      return fail(Error::permission_denied("the caller's claim \"{}\" does not allow this request", claim.first));
    }
  }
  return {};
}

}  // namespace skerry::auth
