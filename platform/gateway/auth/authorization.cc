// SPDX-License-Identifier: Apache-2.0
//
// Admits a caller who satisfies one of the route's `allow` rules, and implements `default_access: deny`.
#include <algorithm>
#include <tuple>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/routing/path_pattern.h"
#include "platform/gateway/stage/feature.h"
#include "platform/settings/objection.h"
#include "skerry/auth/policy.h"

namespace skerry::platform::gateway {
namespace {

/// An empty list reads as "nobody", but would impose no condition.
template <class List>
void add_restriction(Fields& fields, std::string_view key, List& list, std::string_view text) {
  if (fields.add(key, list, text) && list.empty())
    fields.check(fail(invalid_field(key, "an empty rule would allow everyone; add an entry or remove the key")));
}

void warn_of_patterns(Fields& fields, const std::vector<std::string>& values) {
  for (const std::string& value : values) {
    if (value.contains('*') || (value.contains('{') && auth::parameter_name(value).empty()))
      fields.warn(fmt::format("\"{}\" is compared literally; list each value, or write a whole {{name}}", value));
  }
}

struct AllowRule : auth::Policy {
  void declare(Fields& fields) {
    add_restriction(fields, "scopes", scopes, "The caller needs all of these scopes.");
    add_restriction(fields, "roles", roles, "The caller needs one of these roles.");
    add_restriction(fields, "subjects", subjects,
                    "The caller must be one of these. `{name}` stands for a path parameter.");
    add_restriction(
        fields, "claims", claims,
        "Each claim needs one of the listed values, which may also be `{name}`. A dot selects a nested claim, and "
        "conditions on one array must hold for the same element. A parameter with `;` or `%2F` matches nobody.");
    warn_of_patterns(fields, subjects);
    for (const auto& [name, values] : claims) warn_of_patterns(fields, values);
    for (const std::string& scope : scopes) {
      if (scope.contains(' '))
        fields.warn(fmt::format("\"{}\" is taken for one scope; separate scopes with commas", scope));
    }
  }
  Result<> validate() const {
    if (!scopes.empty() || !roles.empty() || !subjects.empty() || !claims.empty()) return {};
    return fail(Error::invalid_argument("an empty rule would allow everyone; set scopes, roles, subjects or claims"));
  }
};

struct AllowKeys {
  std::vector<AllowRule> allow;

  void declare(Fields& fields) {
    constexpr std::string_view kText = "The caller must satisfy one of these rules. `any` removes the default's rules.";
    if (fields.has_word("allow", "any")) {
      fields.custom("allow", kText);
      return;
    }
    add_restriction(fields, "allow", allow, kText);
    if (SettingShape* shape = fields.described()) shape->words = {"any"};
    if (fields.removes_default("allow"))
      object_to(fields, "allow",
                "allow has no value, which removes the default's rules; add a rule, or write `allow: any`");
  }
};

/// Some servers read "/users/a;b" or "/users/a%2Fb" as user "a", so such a value must not prove ownership. Returns
/// nullopt for a path with a single reading.
std::optional<http::PathParameters> without_ambiguous_parameters(const http::Request& request) {
  if (request.parameters.empty()) return std::nullopt;
  const Result<std::vector<std::string>> readings = other_readings(request.path());
  if (readings && readings->empty()) return std::nullopt;
  http::PathParameters parameters = request.parameters;
  const auto is_ambiguous = [](unsigned char c) { return c == '/' || c == '\\' || c == ';' || c < ' ' || c == 0x7f; };
  std::erase_if(parameters, [&](const auto& parameter) { return std::ranges::any_of(parameter.second, is_ambiguous); });
  return parameters;
}

/// Without rules, it refuses everyone.
class AuthorizationStage final : public Stage {
 public:
  explicit AuthorizationStage(std::vector<AllowRule> rules) : rules_(std::move(rules)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    // An explanation goes on after `auth` has refused the request.
    if (!rules_.empty() && !context->identity)
      return respond_with(Error::unauthenticated("the rules need a known caller"));
    const auto reduced = without_ambiguous_parameters(context->request);
    std::optional<Error> refusal;
    for (const AllowRule& rule : rules_) {
      Result<> allowed = rule.check(*context->identity, reduced ? *reduced : context->request.parameters);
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
    const std::string_view name = auth::parameter_name(value);
    if (name.empty() || route.pattern().contains(value)) continue;
    if (const Result<PathPattern> pattern = PathPattern::of(route);
        !pattern || !pattern->regex || !pattern->regex->has_group(name)) {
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
        "allow needs a known caller; set auth to a provider that is not optional, or write `allow: any`"));
  }
  for (const AllowRule& rule : rules) {
    if (Result<> checked = check_rule_parameters(rule, route); !checked) return fail(std::move(checked));
  }
  return std::make_shared<AuthorizationStage>(rules);
}

/// Whether `other` might admit a caller whom `route` refuses.
bool may_admit_more(const Route& other, const Route& route) {
  const RouteAuth required = route.settings.get<RouteAuthKeys>().auth.value_or(RouteAuth());
  if (required.any_of.empty() || required.optional) return false;
  const RouteAuth others = other.settings.get<RouteAuthKeys>().auth.value_or(RouteAuth());
  const auto conditions = [](const AllowRule& rule) {
    return std::tie(rule.scopes, rule.roles, rule.subjects, rule.claims);
  };
  const std::vector<AllowRule>& rules = route.settings.get<AllowKeys>().allow;
  return others.optional || others.any_of != required.any_of ||
         (!rules.empty() &&
          !std::ranges::equal(rules, other.settings.get<AllowKeys>().allow, {}, conditions, conditions));
}

/// A service may at any time advertise a path below a protected prefix, and the longer path would win. Adds no stage.
Result<StagePtr> check_advertised_access(Setup& setup) {
  for (const Route& pathless : setup.options().routes) {
    if (!pathless.pattern().empty()) continue;
    for (const Route& route : setup.options().routes) {
      // A route with hosts is tried before any without.
      if (route.optional || route.service != pathless.service || (!route.hosts.empty() && pathless.hosts.empty()))
        continue;
      const Result<PathPattern> pattern = PathPattern::of(route);
      if (!pattern || !pattern->is_prefix || !may_admit_more(pathless, route)) continue;
      return fail(
          Error::invalid_argument("route to {}: its advertised paths could bypass the protected route {}; give it a "
                                  "path_prefix, or the same auth and allow",
                                  route.service, route.pattern()));
    }
  }
  return nullptr;
}

}  // namespace

Feature authorization_feature() {
  return {.route_settings = section<AllowKeys>,
          .gateway_stage = check_advertised_access,
          .route_stage = make_authorization_stage};
}

}  // namespace skerry::platform::gateway
