// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/identity.h"

#include <algorithm>

namespace skerry::auth {

bool Identity::has_scope(std::string_view scope) const { return std::ranges::find(scopes, scope) != scopes.end(); }

bool Identity::has_role(std::string_view role) const { return std::ranges::find(roles, role) != roles.end(); }

std::string_view Identity::claim(std::string_view name) const {
  const auto found = claims.find(name);
  return found == claims.end() || found->second.empty() ? std::string_view() : std::string_view(found->second.front());
}

}  // namespace skerry::auth
