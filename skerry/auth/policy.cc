// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/policy.h"

#include <algorithm>

#include "skerry/auth/internal/claim_positions.h"
#include "skerry/auth/internal/text.h"

namespace skerry::auth {
namespace {

/// Checks conditions one by one, and remembers in which elements of arrays they hold.
class ConditionCheck {
 public:
  explicit ConditionCheck(const Claims& claims) : claims_(claims) {}

  /// Whether one of `values`, whose positions are kept under `name`, is wanted.
  template <class Wanted>
  bool holds(std::string_view name, const std::vector<std::string>& values, const Wanted& is_wanted) {
    if (std::ranges::none_of(values, is_wanted)) return false;
    std::vector<internal::ClaimPosition> positions = internal::read_positions(claims_, name);
    if (positions.empty()) return true;
    std::vector<internal::ClaimPosition>& met = met_.emplace_back();
    // Positions that do not fit the values prove nothing.
    if (positions.size() != values.size()) return true;
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (is_wanted(values[i])) met.push_back(std::move(positions[i]));
    }
    return true;
  }

  bool hold_together() const { return met_.size() < 2 || internal::meet_in_one_element(met_); }

 private:
  const Claims& claims_;
  std::vector<std::vector<internal::ClaimPosition>> met_;
};

}  // namespace

std::string_view parameter_name(std::string_view value) {
  return value.starts_with('{') && value.ends_with('}') ? value.substr(1, value.size() - 2) : std::string_view();
}

Result<> Policy::check(const Identity& identity,
                       const std::vector<std::pair<std::string, std::string>>& parameters) const {
  const auto is_among = [&](const std::vector<std::string>& values, const std::string& given) {
    return std::ranges::any_of(values, [&](const std::string& value) {
      const std::string_view name = parameter_name(value);
      if (name.empty()) return value == given;
      const auto found = std::ranges::find(parameters, name, &std::pair<std::string, std::string>::first);
      return found != parameters.end() && !found->second.empty() && found->second == given;
    });
  };
  ConditionCheck conditions(identity.claims);
  for (const std::string& scope : scopes) {
    const auto is_scope = [&](const std::string& given) { return given == scope; };
    if (!conditions.holds(internal::kScopesPositions, identity.scopes, is_scope))
      return fail(Error::permission_denied("this request needs the scope \"{}\"", scope));
  }
  const auto is_role = [&](const std::string& given) { return internal::is_listed(roles, given); };
  if (!roles.empty() && !conditions.holds(internal::kRolesPositions, identity.roles, is_role)) {
    return fail(Error::permission_denied("this request needs a role such as \"{}\"", roles.front()));
  }
  if (!subjects.empty() && (identity.subject.empty() || !is_among(subjects, identity.subject))) {
    return fail(Error::permission_denied("this request is reserved for another caller"));
  }
  for (const auto& claim : claims) {
    const auto found = identity.claims.find(claim.first);
    const auto is_wanted = [&](const std::string& given) { return is_among(claim.second, given); };
    if (found == identity.claims.end() || !conditions.holds(claim.first, found->second, is_wanted)) {
      return fail(Error::permission_denied("the caller's claim \"{}\" does not allow this request", claim.first));
    }
  }
  if (conditions.hold_together()) return {};
  return fail(Error::permission_denied("no single entry in the caller's claims meets all conditions for this request"));
}

}  // namespace skerry::auth
