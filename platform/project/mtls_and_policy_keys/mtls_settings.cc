// SPDX-License-Identifier: Apache-2.0
#include "platform/project/mtls_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "platform/settings/objection.h"
#include "skerry/process/internal/caller_rules.h"

namespace skerry::platform {
namespace {

constexpr std::string_view kSpiffeScheme = "spiffe://";
constexpr std::chrono::seconds kMinCertificateLifetime{2};
constexpr std::chrono::days kMaxCertificateLifetime{365};
constexpr std::size_t kMaxTrustDomainBytes = 255;

bool names_in(const std::vector<std::string>& list, std::string_view name) {
  return std::ranges::find(list, name) != list.end();
}

}  // namespace

void Policy::declare(Fields& fields) {
  fields.required("from", from, "The callers: services, `gateway`, SPIFFE IDs or `*`.");
  fields.required("to", to,
                  "The services that they may call, or `*`. A service that is named here accepts only what some policy "
                  "allows, and health checks.");
  if (to.empty()) fields.refuse("to", "expected at least one service");
  if (fields.add("path_prefix", path_prefix,
                 "Allows only this path and those below it. A gRPC call is a POST to `/PACKAGE.SERVICE/METHOD`. No "
                 "path with `..`, a backslash, or an encoded dot or slash matches, and headers such as "
                 "`X-Original-URL` must be allowed too.") &&
      path_prefix.empty()) {
    object_to(fields.lookup("path_prefix"), "it is empty, so every path is allowed; give it a value or remove it");
  }
  if (!path_prefix.empty() && !path_prefix.starts_with('/')) fields.refuse("path_prefix", "must begin with /");
  if (fields.add("methods", methods,
                 "Allows only these HTTP methods. A method in a header such as `X-HTTP-Method-Override`, or behind a "
                 "sidecar in the field `_method`, must be allowed too.") &&
      methods.empty()) {
    object_to(fields.lookup("methods"), "it is empty, so every method is allowed; list some or remove it");
  }
  for (const std::string& method : methods) {
    if (!method.empty() && method.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ-") == std::string::npos) continue;
    fields.refuse("methods", "expected HTTP methods in capitals, such as GET; a gRPC method is a path");
  }
}

void MtlsSettings::declare(Fields& fields) {
  fields.add("trust_domain", trust_domain, "The domain in the SPIFFE IDs of the services.");
  if (trust_domain.empty() || trust_domain.size() > kMaxTrustDomainBytes ||
      trust_domain.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") != std::string::npos) {
    fields.refuse("trust_domain", "expected a lowercase name such as shop.example");
  }
  std::chrono::milliseconds lifetime = certificate_lifetime;
  fields.add("certificate_lifetime", lifetime,
             "How long a service's certificate is valid. From 2s to 365d. It is replaced after half of that, and "
             "cannot be revoked.");
  if (lifetime < kMinCertificateLifetime || lifetime > kMaxCertificateLifetime) {
    fields.refuse("certificate_lifetime", "expected a duration from 2s to 365d");
  }
  certificate_lifetime = std::chrono::floor<std::chrono::seconds>(lifetime);
  std::string directory;
  fields.add("authority", directory,
             "A directory with `ca.crt` and `ca.key`, instead of a new CA. The key must not be encrypted. Append the "
             "issuers of an intermediate CA to `ca.crt`; services then trust all identities below its root. The "
             "generated CA lasts 10 years; to replace it, stop `skerry` and delete `mtls` in the data directory.");
  if (!directory.empty()) authority = fields.rules().folder / directory;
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

void MtlsSettings::check_names(const SettingValue& root, const std::vector<std::string>& services) const {
  if (names_in(services, kPlatformIdentity)) {
    root.refuse(invalid_field("platform.mtls", "the identity `gateway` is the platform's; rename that service"));
  }
  for (std::size_t i = 0; i < policies.size(); ++i) {
    const auto unknown = [&](std::string_view key, const std::string& name) {
      return invalid_field(fmt::format("policies[{}].{}", i, key),
                           fmt::format("unknown service {}; the services are {}", name, fmt::join(services, ", ")));
    };
    for (const std::string& name : policies[i].to) {
      if (name != "*" && !names_in(services, name)) root.refuse(unknown("to", name));
    }
    for (const std::string& name : policies[i].from) {
      const bool is_other = name == "*" || name == kPlatformIdentity || name.starts_with(kSpiffeScheme);
      if (!is_other && !names_in(services, name)) root.refuse(unknown("from", name));
    }
  }
}

std::optional<MtlsSettings> read_mtls_settings(const SettingValue& root) {
  const SettingValue policies = root["policies"];
  if (!root["platform"].is_mapping() || !root["platform"]["mtls"].is_set()) {
    if (root["platform"].is_mapping() && root["platform"]["mtls"].is_written()) {
      object_to(root["platform"]["mtls"], "the key has no value, so mutual TLS is off; write true or false");
    }
    if (policies.is_set()) policies.refuse("callers are known by their certificates; add platform: {mtls: true}");
    return std::nullopt;
  }
  const SettingValue mtls = root["platform"]["mtls"].with(&ReadingRules::needs_values, true);
  if (!mtls.is_mapping() && !mtls.as_switch().has_value()) mtls.refuse("expected true, false or a mapping");
  std::optional<MtlsSettings> settings;
  read_setting(mtls, settings);
  const SettingValue list = policies.with({.folder = root.rules().folder,
                                           .references = References::kExpanded,
                                           .needs_values = true,
                                           .is_unused = !settings});
  std::vector<Policy> read;
  for (const SettingValue& policy : list.elements()) read_setting(policy, read.emplace_back());
  if (read.size() > kMaxPolicies) list.refuse(fmt::format("expected at most {} policies", kMaxPolicies));
  if (settings) settings->policies = std::move(read);
  return settings;
}

}  // namespace skerry::platform
