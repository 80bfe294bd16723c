// SPDX-License-Identifier: Apache-2.0
//
// Admits a caller who satisfies one of the route's `allow` rules, and implements `default_access: deny`.
#include <algorithm>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/chain/feature.h"
#include "skerry/auth/policy.h"

namespace skerry::platform::gateway {
namespace {

struct AllowRule : auth::Policy {
  void declare(Fields& fields) {
    fields.add("scopes", scopes, "The caller needs all of these scopes.");
    fields.add("roles", roles, "The caller needs one of these roles.");
    fields.add("subjects", subjects, "The caller must be one of these. `{name}` stands for a path parameter.");
    fields.add("claims", claims, "Each claim needs one of the listed values, which may also be `{name}`.");
  }
  Result<> validate() const {
    if (!scopes.empty() || !roles.empty() || !subjects.empty() || !claims.empty()) return {};
    return fail(Error::invalid_argument("an empty rule would allow everyone; set scopes, roles, subjects or claims"));
  }
};

struct AllowKeys {
  std::vector<AllowRule> allow;

  void declare(Fields& fields) { fields.add("allow", allow, "The caller must satisfy one of these rules."); }
};

/// Without rules, it refuses everyone.
class AuthorizationStage final : public Stage {
 public:
  explicit AuthorizationStage(std::vector<AllowRule> rules) : rules_(std::move(rules)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    std::optional<Error> refusal;
    for (const AllowRule& rule : rules_) {
      Result<> allowed = rule.check(*context->identity, context->request.parameters);
      if (allowed) return next(context);
      if (!refusal) refusal = std::move(allowed).error();
    }
    return respond_with(
        refusal.value_or(Error::permission_denied("access is denied by default; the route needs an auth setting")));
  }

 private:
  const std::vector<AllowRule> rules_;
};

Result<> check_rule_parameters(const AllowRule& rule, const Route& route) {
  std::vector<std::string> values = rule.subjects;
  for (const auto& [name, listed] : rule.claims) values.insert(values.end(), listed.begin(), listed.end());
  for (const std::string& value : values) {
    if (!auth::parameter_name(value).empty() && !route.pattern().contains(value)) {
      return fail(Error::invalid_argument("allow: the route's path has no parameter {}", value));
    }
  }
  return {};
}

Result<StagePtr> make_authorization_stage(Setup& setup, const Route& route) {
  const std::optional<RouteAuth>& wanted = route.settings.get<RouteAuthKeys>().auth;
  const std::vector<AllowRule>& rules = route.settings.get<AllowKeys>().allow;
  if (rules.empty() && (wanted || setup.settings<GatewayAuthKeys>().default_access == DefaultAccess::kAllow))
    return nullptr;
  if (!rules.empty() && (!wanted || wanted->any_of.empty() || wanted->optional)) {
    return fail(Error::invalid_argument(
        "allow needs a known caller; set auth to a provider that is not optional, or write `allow: false`"));
  }
  for (const AllowRule& rule : rules) {
    if (Result<> checked = check_rule_parameters(rule, route); !checked) return fail(std::move(checked));
  }
  return std::make_shared<AuthorizationStage>(rules);
}

}  // namespace

Feature authorization_feature() {
  return {.route_settings = section<AllowKeys>, .route_stage = make_authorization_stage};
}

}  // namespace skerry::platform::gateway
