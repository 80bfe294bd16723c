// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/dev_settings.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>
#include <string_view>
#include <utility>

#include "platform/hosting/registry_access.h"
#include "platform/identity/identity_issuer.h"
#include "platform/project/sidecar_entry.h"
#include "platform/supervisor/host_mode.h"
#include "platform/supervisor/inherited_variables.h"
#include "platform/supervisor/port_credentials.h"
#include "skerry/kafka/properties.h"
#include "skerry/process/internal/caller_rules.h"
#include "skerry/process/internal/identity.h"
#include "skerry/process/internal/shared_host.h"

namespace skerry::platform {
namespace {

constexpr int kMaxStartTimeoutSeconds = 86'400;
constexpr const char* kProductionMinHealthyTime = "5s";
constexpr const char* kOtlpEndpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT";

// A wrapper script may change its directory. The text may also be the PEM itself.
std::string absolute_if_file(const std::string& text) {
  std::error_code ignored;
  return std::filesystem::exists(text, ignored) ? std::filesystem::absolute(text, ignored).string() : text;
}

Result<skerry::kafka::Properties> properties_from(const Environment& environment,
                                                  skerry::kafka::PropertySources sources) {
  sources.environment = [&environment](const std::string& name) { return variable_in(environment, name); };
  return skerry::kafka::load_properties(sources);
}

Result<> apply_service_env(DevSettings& settings, const ServiceEntry& service) {
  const PlatformEntry& platform = settings.project.platform;
  for (const auto& [name, value] : service.env) {
    const std::string_view conflict = env_conflict(platform, service, name, value);
    if (!conflict.empty()) return fail(Error::invalid_argument("{}: {}", name.substr(0, name.find('=')), conflict));
  }
  Result<skerry::kafka::Properties> properties = properties_from(service.env, {});
  if (!properties) return fail(std::move(properties));
  // The platform's credentials are not sent to other brokers.
  if (!service.env.contains("SKERRY_KAFKA") || service.env.at("SKERRY_KAFKA") == platform.kafka) {
    properties->insert(platform.kafka_properties.begin(), platform.kafka_properties.end());
  }
  settings.kafka_properties[service.name] = skerry::kafka::format_properties(*properties);
  return {};
}

Result<> read_start_timeout(DevSettings& settings) {
  const std::string text = variable_in(settings.inherited, "SKERRY_DEV_START_TIMEOUT");
  if (text.empty()) return {};
  int seconds = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (error != std::errc() || end != text.data() + text.size() || seconds < 1 || seconds > kMaxStartTimeoutSeconds) {
    return fail(
        Error::invalid_argument("SKERRY_DEV_START_TIMEOUT: expected seconds from 1 to {}", kMaxStartTimeoutSeconds));
  }
  settings.start_timeout = std::chrono::seconds(seconds);
  return {};
}

// An inherited service.name would give all services the same name in traces.
std::string without_service_name(const std::string& attributes) {
  std::string kept;
  std::istringstream list(attributes);
  for (std::string attribute; std::getline(list >> std::ws, attribute, ',');) {
    if (attribute.substr(0, attribute.find_first_of("= \t")) == "service.name") continue;
    if (!kept.empty()) kept += ',';
    kept += attribute;
  }
  return kept;
}

// Adds the embedded collector's port for each protocol that the service has chosen.
void add_embedded_collector(Environment& environment, const Endpoints& endpoints) {
  const std::string grpc = "http://" + endpoints.otlp_grpc;
  const bool http = variable_in(environment, "OTEL_EXPORTER_OTLP_PROTOCOL").starts_with("http");
  environment[kOtlpEndpointVariable] = http ? endpoints.otlp_http : grpc;
  static constexpr std::array<std::pair<const char*, const char*>, 3> kSignals{
      {{"TRACES", "/v1/traces"}, {"METRICS", "/v1/metrics"}, {"LOGS", "/v1/logs"}}};
  for (const auto& [name, path] : kSignals) {
    const std::string prefix = std::string("OTEL_EXPORTER_OTLP_") + name;
    const std::string protocol = variable_in(environment, prefix + "_PROTOCOL");
    if (protocol.empty()) continue;
    environment.try_emplace(prefix + "_ENDPOINT", protocol.starts_with("http") ? endpoints.otlp_http + path : grpc);
  }
}

std::vector<std::filesystem::path> secret_files(const DevSettings& settings) {
  std::vector<std::filesystem::path> files{settings.options.kafka_config,
                                           variable_in(settings.inherited, skerry::kafka::kConfigVariable)};
  for (const ServiceEntry& service : settings.project.services) {
    files.emplace_back(variable_in(service.env, skerry::kafka::kConfigVariable));
  }
  std::erase(files, std::filesystem::path());
  constexpr std::string_view kReference = "file:";
  const std::filesystem::path folder = std::filesystem::path(settings.project_file).parent_path();
  for (std::string_view rest = settings.project.text; rest.contains(kReference);) {
    const std::string_view before = rest.substr(0, rest.find(kReference));
    rest.remove_prefix(before.size() + kReference.size());
    if (!before.ends_with("env_")) files.push_back(folder / rest.substr(0, rest.find_first_of("}],\"' \r\n")));
  }
  return files;
}

}  // namespace

std::string variable_in(const Environment& environment, const std::string& name) {
  const auto found = environment.find(name);
  return found == environment.end() ? std::string() : found->second;
}

std::filesystem::path data_directory_of(const DevOptions& options) {
  if (!options.data.empty()) return std::filesystem::absolute(options.data);
  return std::filesystem::absolute(options.project_file).parent_path() / kDefaultDataDirectory;
}

Result<DevSettings> combine_settings(Result<ProjectFile> project, const DevOptions& options,
                                     const Environment& inherited) {
  if (!project) return fail(std::move(project));
  DevSettings settings;
  settings.options = options;
  settings.project_file = options.project_file;
  settings.project = *std::move(project);
  settings.data = data_directory_of(options);
  settings.free_ports = options.free_ports;
  settings.etcd_tls = {.ca = absolute_if_file(options.etcd_ca),
                       .cert = absolute_if_file(options.etcd_cert),
                       .key = absolute_if_file(options.etcd_key)};
  settings.inherited = inherited;
  settings.watch = options.watch;
  settings.dashboard_listen = options.dashboard_listen;
  settings.allowed_hosts = options.allowed_hosts;
  if (Result<> read = read_start_timeout(settings); !read) return fail(std::move(read));

  PlatformEntry& platform = settings.project.platform;
  if (options.etcd) platform.etcd = options.etcd;
  // The supervisor keeps its own list of instances in the embedded one.
  if (platform.etcd == "none") platform.etcd.reset();
  if (const std::string centre = variable_in(inherited, "SKERRY_CONFIG"); !platform.config && !centre.empty()) {
    platform.config = absolute_registry_url(centre, {});
  }
  if (!options.registry.empty()) platform.registry = absolute_registry_url(options.registry, {});
  if (platform.registry == "") platform.registry.reset();
  if (options.kafka) platform.kafka = options.kafka;
  Result<skerry::kafka::Properties> properties =
      properties_from(inherited, {.file = options.kafka_config, .assignments = options.kafka_properties});
  if (!properties) return fail(std::move(properties));
  for (const auto& [key, value] : *properties) platform.kafka_properties[key] = value;
  if (Result<> shared = apply_host_mode(settings); !shared) return fail(std::move(shared));

  for (std::size_t index = 0; index < settings.project.services.size(); ++index) {
    wake_for_subscriptions(settings.project.services[index]);
    std::string& healthy = settings.project.services[index].min_healthy_time;
    if (options.is_production && healthy.empty()) healthy = kProductionMinHealthyTime;
    for (const std::string& limit : unenforced_limits(settings.project.services[index].limits, options.controllers)) {
      settings.project.warnings.push_back(fmt::format("{}: {}", settings.project.services[index].name, limit));
    }
    Result<> applied = apply_service_env(settings, settings.project.services[index]);
    if (applied) continue;
    return fail(std::move(applied).error().annotate(fmt::format("{}: services[{}].env", options.project_file, index)));
  }
  return settings;
}

std::string_view env_conflict(const PlatformEntry& platform, const ServiceEntry& service, const std::string& name,
                              const std::string& value) {
  if (name.empty() || name.contains('=') || name.contains('\0') || value.contains('\0')) {
    return "expected NAME: value, without = in the name and without NUL characters";
  }
  if (name == "SKERRY_INSTANCE") return "skerry dev gives every process its own instance id; remove this entry";
  if (name == "PORT" && !service.command.empty())
    return "skerry dev gives each instance a free port; use `port` to fix it";
  if (name == "SKERRY_ETCD" && value != platform.etcd) {
    return "services must use the same registry as the gateway; set platform.etcd instead";
  }
  if (name == "SKERRY_REGISTRY" && value != platform.registry) {
    return "services must use the same registry as the gateway; set platform.registry instead";
  }
  if (name == "SKERRY_DRAIN_TIMEOUT") return "skerry dev must know this limit too; set the service's drain_timeout";
  if (name == "SKERRY_SERVICE_CONFIG" && service.config.is_object()) return "conflicts with `config`; keep one of them";
  return {};
}

Result<DevSettings> with_current_secrets(const DevSettings& settings) {
  return combine_settings(expand_again(settings.project, settings.project_file), settings.options, settings.inherited);
}

bool has_secret_files(const DevSettings& settings) {
  const auto has_env_file = [](const ServiceEntry& service) { return !service.env_files.empty(); };
  return !secret_files(settings).empty() || std::ranges::any_of(settings.project.services, has_env_file);
}

bool has_piped_secrets(const DevSettings& settings) {
  std::error_code ignored;
  return std::ranges::any_of(secret_files(settings),
                             [&](const auto& file) { return std::filesystem::is_other(file, ignored); });
}

bool exports_logs_to_platform(const ServiceEntry& service) {
  return variable_in(service.env, "OTEL_LOGS_EXPORTER").contains("otlp") &&
         variable_in(service.env, "OTEL_SDK_DISABLED") != "true" &&
         variable_in(service.env, kOtlpEndpointVariable).empty() &&
         variable_in(service.env, "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT").empty();
}

ProcessOptions service_environment(const DevSettings& settings, const ServiceEntry& service,
                                   const Endpoints& endpoints) {
  ProcessOptions options;
  options.environment = service.env;
  const auto set_default = [&options](const char* name, const std::string& value) {
    if (!value.empty()) options.environment.try_emplace(name, value);
  };
  // Without it, a stored release that was built with Skerry 0.3 falls back to unsafe defaults.
  options.environment["SKERRY_EDITION"] = "2027";
  const bool is_release = !service.release_of.empty();
  if (is_release) set_default("SKERRY_REGISTER_AS", service.name);
  // All instances and releases of a service share its directory.
  set_default("SKERRY_DATA", (settings.data / "services" / service.stored_name()).string());
  set_default("SKERRY_DATA_NAME", service.data_name);
  if (service.command.empty())
    set_default("SKERRY_NAME_FILE", (settings.data / "names" / service.stored_name()).string());
  // No service gets a changed number before `skerry confirm`.
  if (service.command.empty() || service.slots > 0)
    set_default("SKERRY_CONFIRMED_SLOTS", std::to_string(std::max(service.slots, 1U)));
  set_default("SKERRY_ETCD", endpoints.etcd);
  set_default("SKERRY_REGISTRY", endpoints.registry.value_or(""));
  // With a read-only registry, the supervisor would otherwise never learn the instance's admin address.
  if (endpoints.registry) set_default("SKERRY_REGISTER_IN_ETCD", "1");
  set_default("SKERRY_SERVICE_VERSION", service.version);
  set_default("SKERRY_ZONE", service.zone);
  set_default("SKERRY_WEIGHT", service.weight);
  set_default("SKERRY_TAGS", service.tags);
  set_default("SKERRY_METADATA", service.metadata);
  set_default("SKERRY_CHECK", service.check);
  set_default("SKERRY_ETCD_CA", settings.etcd_tls.ca);
  set_default("SKERRY_ETCD_CERT", settings.etcd_tls.cert);
  set_default("SKERRY_ETCD_KEY", settings.etcd_tls.key);
  set_default("SKERRY_KAFKA", endpoints.kafka);
  set_default("SKERRY_DATABASE", settings.project.platform.database.value_or(""));
  if (service.database_connections)
    set_default("SKERRY_DATABASE_CONNECTIONS", std::to_string(*service.database_connections));
  set_default("SKERRY_CONFIG", settings.project.platform.config.value_or(""));
  set_default("SKERRY_REDIS", settings.project.platform.redis.value_or(""));
  set_default("SKERRY_AMQP", settings.project.platform.amqp.value_or(""));
  if (service.config.is_object()) set_default("SKERRY_SERVICE_CONFIG", json_text(service.config));
  if (const std::optional<MtlsSettings>& mtls = settings.project.mtls) {
    set_default(internal::kIdentityVariable, IdentityIssuer::identity_of(settings.data, service.name));
    set_default(internal::kCallerRulesVariable, mtls->caller_rules(service.own_name()));
  }
  // The merged properties include the service's own.
  options.environment.erase(skerry::kafka::kPropertiesVariable);
  set_default(skerry::kafka::kPropertiesVariable, settings.kafka_properties.at(service.name));

  const std::string external = settings.project.platform.otlp.value_or("");
  if (variable_in(service.env, kOtlpEndpointVariable).empty() && !external.empty()) {
    options.environment[kOtlpEndpointVariable] = external;
  }
  const bool own_collector = !variable_in(options.environment, kOtlpEndpointVariable).empty();
  if (!own_collector) add_embedded_collector(options.environment, endpoints);
  add_credentials(options.environment, settings, endpoints);
  if (has_unshared_broker(settings) && variable_in(options.environment, "SKERRY_KAFKA") == endpoints.kafka)
    set_default(internal::kUnsharedBrokerVariable, "1");
  add_host_variables(options.environment, settings.options, service);
  if (const auto found = settings.inherited.find("OTEL_RESOURCE_ATTRIBUTES"); found != settings.inherited.end())
    options.environment.try_emplace(found->first, without_service_name(found->second));
  options.withheld = withheld_variables(settings.inherited, service, options.environment, own_collector);
  return options;
}

}  // namespace skerry::platform
