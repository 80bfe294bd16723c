// SPDX-License-Identifier: Apache-2.0
//
// The keys that authentication adds to the gateway and to each route.
#pragma once

#include "platform/gateway/auth/provider_settings.h"
#include "platform/settings/objection.h"
#include "skerry/http/headers.h"

namespace skerry::platform::gateway {

enum class DefaultAccess : std::uint8_t { kAllow, kDeny };
BOOST_DESCRIBE_ENUM(DefaultAccess, kAllow, kDeny)

struct GatewayAuthKeys {
  std::map<std::string, ProviderSettings> providers;
  DefaultAccess default_access = DefaultAccess::kAllow;
  bool sets_default_access = false;

  void declare(Fields& fields) {
    fields.add("auth", providers, "The ways to authenticate, which routes refer to by name.");
    sets_default_access =
        fields.add("default_access", default_access, "With `deny`, a route without `auth` refuses every request.");
  }
  Result<> validate() const {
    for (const auto& [name, provider] : providers) {
      // Names appear in headers and cookie names.
      if (name == "none" || !http::is_valid_field_name(name)) {
        return fail(invalid_field("auth", fmt::format("\"{}\" cannot name a provider; use a word such as main", name)));
      }
    }
    return {};
  }
};

struct RouteAuth {
  /// Empty for a public route.
  std::vector<std::string> any_of;
  bool optional = false;

  static Result<RouteAuth> parse(std::string_view name) {
    return name == "none" ? RouteAuth() : RouteAuth{.any_of = {std::string(name)}};
  }
  void declare(Fields& fields) {
    fields.required("any_of", any_of, "The providers to try, in order.");
    fields.add("optional", optional, "Also admits requests without credentials. Invalid ones are still refused.");
  }
  Result<> validate() const {
    if (any_of.empty()) return fail(invalid_field("any_of", "name a provider, or write `auth: none`"));
    return {};
  }
};

struct RouteAuthKeys {
  std::optional<RouteAuth> auth;

  void declare(Fields& fields) {
    fields.add("auth", auth, "A provider from `gateway.auth`, or `none` for a public route.");
    if (fields.removes_default("auth"))
      object_to(fields, "auth",
                "auth has no value, which removes the default's; name a provider, or write `auth: none`");
  }
};

}  // namespace skerry::platform::gateway
