// SPDX-License-Identifier: Apache-2.0
#include "platform/project/mtls_settings.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "platform/settings/setting_types.h"
#include "skerry/config/internal/references.h"
#include "skerry/config/yaml.h"
#include "skerry/process/internal/caller_rules.h"

namespace skerry::platform {
namespace {

namespace json = boost::json;

constexpr std::string_view kSpiffeScheme = "spiffe://";
constexpr std::chrono::seconds kMinCertificateLifetime{2};
constexpr std::chrono::days kMaxCertificateLifetime{365};
constexpr std::size_t kMaxTrustDomainBytes = 255;

struct MtlsTexts {
  std::string trust_domain = MtlsSettings().trust_domain;
  std::string certificate_lifetime = "24h";
  std::string authority;
};
BOOST_DESCRIBE_STRUCT(MtlsTexts, (), (trust_domain, certificate_lifetime, authority))

// The same paths as in the file, so that errors name them.
struct MtlsPlatformKeys {
  MtlsTexts mtls;
};
BOOST_DESCRIBE_STRUCT(MtlsPlatformKeys, (), (mtls))

struct MtlsKeys {
  MtlsPlatformKeys platform;
  std::vector<Policy> policies;
};
BOOST_DESCRIBE_STRUCT(MtlsKeys, (), (platform, policies))

bool names_in(const std::vector<std::string>& list, std::string_view name) {
  return std::ranges::find(list, name) != list.end();
}

json::value take_member(json::value* mapping, std::string_view key) {
  if (mapping == nullptr || !mapping->is_object() || !mapping->get_object().contains(key)) return nullptr;
  json::value taken = std::move(mapping->get_object().at(key));
  mapping->get_object().erase(key);
  return taken;
}

// `from: order` means `from: [order]`.
void wrap_single_names(json::array& policies) {
  for (json::value& policy : policies) {
    for (const char* key : {"from", "to", "methods"}) {
      json::value* names = policy.is_object() ? policy.get_object().if_contains(key) : nullptr;
      if (names == nullptr || !names->is_string()) continue;
      json::array list;
      list.push_back(*names);
      *names = std::move(list);
    }
  }
}

// Turns `true` into an empty mapping and `false` into null.
Result<> read_switch(json::value& mtls, const std::filesystem::path& folder) {
  if (mtls.is_null() || mtls.is_object()) return {};
  const std::string_view written = mtls.is_string() ? std::string_view(mtls.get_string()) : "";
  const Result<std::string> text = config::internal::expand_references(written, folder, nullptr);
  if (!text) return fail(invalid_field("platform.mtls", text.error().message()));
  const Result<json::value> on = config::parse_yaml(*text);
  if (!on || !on->is_bool()) return fail(invalid_field("platform.mtls", "expected true, false or a mapping"));
  mtls = on->get_bool() ? json::value(json::object()) : json::value();
  return {};
}

Result<MtlsSettings> settings_of(MtlsKeys keys, const std::filesystem::path& folder) {
  MtlsTexts& texts = keys.platform.mtls;
  for (std::string* text : {&texts.trust_domain, &texts.certificate_lifetime, &texts.authority}) {
    Result<std::string> expanded = config::internal::expand_references(*text, folder, nullptr);
    if (!expanded) return fail(invalid_field("platform.mtls", expanded.error().message()));
    *text = *std::move(expanded);
  }
  if (texts.trust_domain.empty() || texts.trust_domain.size() > kMaxTrustDomainBytes ||
      texts.trust_domain.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") != std::string::npos) {
    return fail(invalid_field("platform.mtls.trust_domain", "expected a lowercase name such as shop.example"));
  }
  const auto lifetime = parse_duration_setting(texts.certificate_lifetime);
  if (!lifetime || *lifetime < kMinCertificateLifetime || *lifetime > kMaxCertificateLifetime) {
    return fail(invalid_field("platform.mtls.certificate_lifetime", "expected a duration from 2s to 365d"));
  }
  if (keys.policies.size() > kMaxPolicies) {
    return fail(invalid_field("policies", fmt::format("expected at most {} policies", kMaxPolicies)));
  }
  return MtlsSettings{.trust_domain = texts.trust_domain,
                      .certificate_lifetime = std::chrono::floor<std::chrono::seconds>(*lifetime),
                      .authority = texts.authority.empty() ? std::filesystem::path() : folder / texts.authority,
                      .policies = std::move(keys.policies)};
}

}  // namespace

Result<> Policy::validate() const {
  if (to.empty()) return fail(invalid_field("to", "expected at least one service"));
  if (!path_prefix.empty() && !path_prefix.starts_with('/'))
    return fail(invalid_field("path_prefix", "must begin with /"));
  for (const std::string& method : methods) {
    if (!method.empty() && method.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ-") == std::string::npos) continue;
    return fail(invalid_field("methods", "expected HTTP methods in capitals, such as GET; a gRPC method is a path"));
  }
  return {};
}

std::string MtlsSettings::spiffe_id(const std::string& service) const {
  return fmt::format("{}{}/service/{}", kSpiffeScheme, trust_domain, service);
}

std::string MtlsSettings::caller_rules(const std::string& service) const {
  std::vector<internal::CallerRule> rules;
  for (const Policy& policy : policies) {
    if (!names_in(policy.to, service) && !names_in(policy.to, "*")) continue;
    internal::CallerRule rule{.from = policy.from, .path_prefix = policy.path_prefix, .methods = policy.methods};
    for (std::string& caller : rule.from) {
      if (caller != "*" && !caller.starts_with(kSpiffeScheme)) caller = spiffe_id(caller);
    }
    rules.push_back(std::move(rule));
  }
  return rules.empty() ? std::string() : to_json(rules);
}

Result<> MtlsSettings::check_names(const std::vector<std::string>& services) const {
  if (names_in(services, kPlatformIdentity)) {
    return fail(invalid_field("platform.mtls", "the identity `gateway` is the platform's; rename that service"));
  }
  for (std::size_t i = 0; i < policies.size(); ++i) {
    const auto unknown = [&](std::string_view key, const std::string& name) {
      return invalid_field(fmt::format("policies[{}].{}", i, key),
                           fmt::format("unknown service {}; the services are {}", name, fmt::join(services, ", ")));
    };
    for (const std::string& name : policies[i].to) {
      if (name != "*" && !names_in(services, name)) return fail(unknown("to", name));
    }
    for (const std::string& name : policies[i].from) {
      const bool is_other = name == "*" || name == kPlatformIdentity || name.starts_with(kSpiffeScheme);
      if (!is_other && !names_in(services, name)) return fail(unknown("from", name));
    }
  }
  return {};
}

Result<std::optional<MtlsSettings>> take_mtls_settings(json::value& project, const std::filesystem::path& folder) {
  json::value mtls = take_member(project.is_object() ? project.get_object().if_contains("platform") : nullptr, "mtls");
  json::value policies = take_member(&project, "policies");
  const bool is_absent = mtls.is_null();
  if (Result<> read = read_switch(mtls, folder); !read) return fail(std::move(read));
  if (is_absent && !policies.is_null()) {
    return fail(invalid_field("policies", "callers are known by their certificates; add platform: {mtls: true}"));
  }
  if (mtls.is_null()) return std::nullopt;
  if (policies.is_null()) policies.emplace_array();
  if (policies.is_array()) wrap_single_names(policies.get_array());
  json::object document;
  document["platform"].emplace_object()["mtls"] = std::move(mtls);
  document["policies"] = std::move(policies);
  Result<MtlsKeys> keys = from_json<MtlsKeys>(document, {.unknown_fields = UnknownFields::kReject});
  if (!keys) return fail(std::move(keys));
  Result<MtlsSettings> settings = settings_of(*std::move(keys), folder);
  if (!settings) return fail(std::move(settings));
  return *std::move(settings);
}

}  // namespace skerry::platform
