// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/pod_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/deploy/manifests.h"
#include "platform/deploy/secret_references.h"
#include "platform/gateway/settings.h"
#include "platform/settings/settings_document.h"
#include "platform/sidecar/option_checks.h"
#include "skerry/discovery/registry.h"
#include "skerry/etcd/connect.h"
#include "skerry/process/options.h"

namespace skerry::platform::deploy {
namespace {

// What `skerry dev` passes on from its own environment, and the pods get only on request.
struct Credential {
  const char* variable;
  /// The key under `platform` that makes it necessary.
  std::string_view key;
};
constexpr Credential kCredentials[] = {{"SKERRY_ETCD_USER", "etcd"},          {"SKERRY_ETCD_CA", "etcd"},
                                       {"SKERRY_ETCD_CERT", "etcd"},          {"SKERRY_ETCD_KEY", "etcd"},
                                       {"CONSUL_HTTP_TOKEN", "registry"},     {"CONSUL_HTTP_TOKEN_FILE", "registry"},
                                       {"NACOS_USERNAME", "registry"},        {"NACOS_PASSWORD", "registry"},
                                       {"EUREKA_USERNAME", "registry"},       {"EUREKA_PASSWORD", "registry"},
                                       {"OTEL_EXPORTER_OTLP_HEADERS", "otlp"}};
// With the start of the URLs in platform.config that use them.
constexpr Credential kCentreVariables[] = {{"CONSUL_HTTP_TOKEN", "consul"},
                                           {"CONSUL_HTTP_TOKEN_FILE", "consul"},
                                           {"NACOS_USERNAME", "nacos"},
                                           {"NACOS_PASSWORD", "nacos"},
                                           {"SPRING_CLOUD_CONFIG_USERNAME", "spring"},
                                           {"SPRING_CLOUD_CONFIG_PASSWORD", "spring"},
                                           {"SKERRY_PROFILES", ""}};

Result<> check_etcd_url(const std::string& url) {
  if (url.contains('@')) {
    return fail(Error::invalid_argument("an etcd URL cannot hold credentials; pass --env SKERRY_ETCD_USER instead"));
  }
  if (url.empty() || url == kNone || find_reference(url)) return {};
  const auto parsed = skerry::etcd::parse_endpoints(url);
  return parsed ? Result<>() : fail(parsed.error());
}

Result<> check_registry_url(Plan& plan, const std::string& url) {
  if (url.starts_with("file:") && !url.starts_with("file:/")) {
    return fail(Error::invalid_argument("the pods do not get this file; use kubernetes://, or remove the registry"));
  }
  if (url.starts_with("file:") || url.contains("_file=")) {
    plan.warnings.insert("the registry's URL names a file; mount it in every pod, as --env NAME=file:PATH does");
    return {};
  }
  if (url.contains('@')) {
    return fail(Error::invalid_argument(
        "a registry URL cannot hold credentials; pass --env CONSUL_HTTP_TOKEN or --env SKERRY_ETCD_USER instead, or "
        "the USERNAME and PASSWORD variables that start with NACOS_ or EUREKA_"));
  }
  // Without a server, these two read the files of the machine that they run on.
  const bool is_local = url.starts_with("dns:///") || own_cluster_namespace(plan, url);
  if (url.empty() || url == kNone || is_local || find_reference(url)) return {};
  const auto opened = discovery::open_registry(url);
  return opened ? Result<>() : fail(opened.error());
}

// Reads the variables as the library does, apart from those that may hold secrets or name files.
Result<> check_library_variables(const Plan& plan, const ServiceEntry& service) {
  const ReadEnvironment known = [&](const std::string& name) -> std::optional<std::string> {
    std::string value = plan.variable_of(service, name).value_or("");
    if (value.empty() || name.starts_with("SKERRY_KAFKA") || find_reference(as_reference(value))) return std::nullopt;
    return value;
  };
  const Result<ServiceAddresses> options = check_service_variables(service.name, known);
  if (!options) return fail(options.error());
  const auto misses = [&plan](const net::HostPort& address, int port) {
    return address.port != port || (address.to_string() != plan.listen_address(port) && address.host != "::");
  };
  if (known("SKERRY_LISTEN") && !known("SKERRY_ADVERTISE") && misses(options->listen, Plan::serving_port(service))) {
    return fail(invalid_field("SKERRY_LISTEN", "callers would not reach the pod there; remove the variable"));
  }
  if (known("SKERRY_ADMIN") && plan.registers(service) && misses(options->admin, kAdminPort)) {
    return fail(invalid_field("SKERRY_ADMIN", "the probes would not reach the pod there; remove the variable"));
  }
  return {};
}

Result<> check_own_options(const Plan& plan, const ServiceEntry& service) {
  if (!Plan::uses_library(service)) return {};
  Result<> checked = check_library_variables(plan, service);
  if (!checked) return fail(std::move(checked).error().annotate("the environment of " + service.name));
  return {};
}

void warn_of_missing_credentials(Plan& plan) {
  const std::vector<ServiceEntry>& services = plan.project.services;
  const auto is_set_here = [](const char* name) { return !process_variable(name).value_or("").empty(); };
  const auto any_service_has = [&](const char* name) {
    return std::ranges::any_of(services,
                               [&](const ServiceEntry& one) { return plan.variable_of(one, name).has_value(); });
  };
  for (const auto& [name, key] : kCredentials) {
    if (plan.shared_env.contains(name) || plan.text_at(fmt::format("/platform/{}", key)).empty()) continue;
    if (pairs_of(plan.at("/kubernetes/pods/skerry-gateway/env")).contains(name)) continue;
    if (!is_set_here(name) && !any_service_has(name)) continue;
    plan.warnings.insert(fmt::format("the gateway and the collector do not get {0}; pass it with --env {0}", name));
  }
  for (const auto& [name, scheme] : kCentreVariables) {
    if (!plan.text_at("/platform/config").starts_with(scheme) || !is_set_here(name) || any_service_has(name)) continue;
    plan.warnings.insert(fmt::format("the services do not get {0}; pass it with --env {0}", name));
  }
  if ((is_set_here("SKERRY_SECRET_KEY_FILE") || is_set_here("SKERRY_SECRET_KEYS")) &&
      !any_service_has("SKERRY_SECRET_KEY_FILE") && !any_service_has("SKERRY_SECRET_KEYS")) {
    plan.warnings.insert(
        "the services get no key for the secrets in their configuration; pass --env SKERRY_SECRET_KEY_FILE=file:PATH");
  }
}

void refuse_malformed_references(const SettingValue& value) {
  if (value.is_mapping()) {
    for (const std::string& key : value.keys()) refuse_malformed_references(value[key]);
  } else if (value.is_list()) {
    for (const SettingValue& element : value.elements()) refuse_malformed_references(element);
  }
  const std::string text = value.is_text() ? value.text() : "";
  for (std::size_t at = text.find("${"); at != std::string::npos; at = text.find("${", at + 1)) {
    if (at > 0 && text[at - 1] == '$') continue;
    const std::optional<SecretReference> found = find_reference(text, at);
    if (found && found->begin == at && text.find("${", at + 1) >= found->end) continue;
    value.refuse("expected ${NAME}, ${NAME:-default}, ${NAME:?message} or ${file:PATH}, or $${ for a literal ${");
  }
}

/// The gateway and the collector expand their sections themselves, and do not start with a malformed reference.
Result<> check_reference_syntax(const Plan& plan) {
  const SettingsDocument written(plan.at(""));
  const SettingValue root = written.root();
  refuse_malformed_references(root["gateway"]);
  if (root["platform"]["otlp"].text().empty()) refuse_malformed_references(root["telemetry"]);
  return written.check();
}

// As written.
std::set<std::string> registries_of(const Plan& plan) {
  const auto shared = plan.shared_env.find("SKERRY_REGISTRY");
  std::set<std::string> urls{shared != plan.shared_env.end() ? shared->second : plan.text_at("/platform/registry")};
  for (const ServiceEntry& service : plan.project.services) {
    if (!plan.registers(service)) continue;
    // A service's own image may hold its file.
    const std::string url = plan.variable_of(service, "SKERRY_REGISTRY").value_or("");
    if (!url.starts_with("file:")) urls.insert(url);
  }
  return urls;
}

}  // namespace

std::optional<std::string> own_cluster_namespace(const Plan& plan, std::string_view url) {
  constexpr std::string_view kScheme = "kubernetes://";
  if (!url.starts_with(kScheme)) return std::nullopt;
  std::string_view path = url.substr(kScheme.size(), url.find('?') - kScheme.size());
  if (!path.empty() && !path.starts_with('/')) return std::nullopt;
  if (!path.empty()) path.remove_prefix(1);
  if (path.ends_with('/')) path.remove_suffix(1);
  return path.empty() ? plan.options.namespace_name : std::string(path);
}

Result<> check_pods_can_start(Plan& plan) {
  for (const std::string& pair : plan.options.env) {
    const std::string name = pair.substr(0, pair.find('='));
    if (!name.empty() && name.find_first_not_of(kVariableCharacters) == std::string::npos) continue;
    return fail(Error::invalid_argument("--env: expected NAME, NAME=VALUE or NAME=file:PATH"));
  }
  if (Result<> checked = check_etcd_url(as_reference(plan.text_at("/platform/etcd"))); !checked) {
    return fail(std::move(checked).error().annotate("platform.etcd"));
  }
  for (const ServiceEntry& service : plan.project.services) {
    const std::string url = Plan::uses_library(service) ? plan.variable_of(service, "SKERRY_ETCD").value_or("") : "";
    if (Result<> checked = check_etcd_url(url); !checked) {
      return fail(std::move(checked).error().annotate("SKERRY_ETCD of " + service.name));
    }
    if (Result<> checked = check_own_options(plan, service); !checked) return checked;
  }
  for (const std::string& url : registries_of(plan)) {
    if (Result<> checked = check_registry_url(plan, url); !checked) {
      return fail(std::move(checked).error().annotate("the registry"));
    }
  }
  if (const std::string url = plan.text_at("/platform/config"); url.starts_with("file:") || url.contains("_file=")) {
    plan.warnings.insert("platform.config names a folder or a file; mount it in the pod of every service");
  }
  if (find_reference(plan.text_at("/platform/registry"))) {
    plan.warnings.insert(
        "platform.registry is a reference; if it is kubernetes://, write it out to get the pods' role");
  }
  if (Result<> checked = check_reference_syntax(plan); !checked) return checked;
  const SettingsDocument rewritten(gateway_section(plan));
  gateway::check_section(rewritten.root("gateway", {.references = References::kDeferred}));
  if (Result<> checked = rewritten.check(); !checked) {
    return fail(std::move(checked).error().annotate("with URLs in place of Knative services and plain commands"));
  }
  warn_of_missing_credentials(plan);
  return {};
}

}  // namespace skerry::platform::deploy
