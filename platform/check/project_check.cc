// SPDX-License-Identifier: Apache-2.0
#include "platform/check/project_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "platform/collector/rule_tools.h"
#include "platform/gateway/settings.h"
#include "platform/hosting/platform_ports.h"
#include "platform/project/sidecar_entry.h"
#include "platform/settings/expanded_values.h"
#include "platform/settings/fields.h"
#include "platform/settings/nearest_key.h"
#include "platform/settings/settings_document.h"
#include "platform/supervisor/dev_settings.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/config/internal/centre_url.h"
#include "skerry/config/internal/references.h"
#include "skerry/discovery/registry.h"
#include "skerry/etcd/connect.h"
#include "skerry/http/uri.h"
#include "skerry/kafka/internal/property_names.h"
#include "skerry/otlp/internal/settings.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {
namespace {

bool has_mistake_in(const ExaminedProject& examined, std::string_view path) {
  return std::ranges::any_of(examined.mistakes, [&](const std::string& mistake) { return mistake.starts_with(path); });
}

/// The collector's pod gets the files of the project's directory that are named one by one.
void find_deployed_alert_files(const SettingValue& root, ProjectFile& project) {
  const SettingValue alerts = root["telemetry"].is_mapping() ? root["telemetry"]["alerts"] : root["telemetry"];
  if (!alerts.is_mapping()) return;
  collector::AlertSettings& settings = project.telemetry.alerts;
  for (const auto& [key, files] :
       {std::pair("rule_files", &settings.rule_files), std::pair("log_rule_files", &settings.log_rule_files),
        std::pair("templates", &settings.templates)}) {
    if (!alerts[key].is_set()) continue;
    for (const SettingValue& written : alerts[key].one_or_more()) {
      FilePath file;
      written.with(ReadingRules()).read(file);
      if (file.value.contains("${") || file.value.starts_with('/')) continue;
      const std::filesystem::path path = root.rules().folder / file.value;
      if (std::error_code ignored; std::filesystem::is_regular_file(path, ignored)) {
        files->push_back({path.string()});
      } else if (!written.text().starts_with(config::internal::kFileReference)) {
        project.warnings.push_back(fmt::format(
            "telemetry.alerts.{}: {} is no file here, so the collector's pod will not have those {}; name each file, "
            "without wildcards",
            key, file.value, files == &settings.templates ? "templates" : "rules"));
      }
    }
  }
}

void check_alert_files(ExaminedProject& examined) {
  const auto refuse = [&](std::string_view key, const Error& error) {
    examined.mistakes.push_back(fmt::format("telemetry.alerts.{}: {}", key, error.message()));
  };
  const collector::AlertSettings& settings = examined.project.telemetry.alerts;
  if (!has_mistake_in(examined, "telemetry.alerts.receivers")) {
    if (const Result<> valid = collector::check_message_templates(settings); !valid) refuse("templates", valid.error());
  }
  const Result<std::vector<collector::RuleFile>> files = collector::list_rule_files(settings);
  if (!files) return refuse("rule_files", files.error());
  for (const collector::RuleFile& file : *files) {
    const Result<std::size_t> count = collector::check_rule_file(file);
    if (!count) refuse(file.is_for_logs ? "log_rule_files" : "rule_files", count.error());
  }
}

/// Such a registry may exist only where the project is deployed.
bool registry_needs_local_files(const std::string& url) {
  return url.starts_with("file:") || url.contains("_file=") || url.starts_with("kubernetes:") ||
         url.starts_with("dns:///");
}

/// The reader leaves these alone, because flags can override them.
void check_engine_addresses(ExaminedProject& examined, const PlatformEntry& platform) {
  const auto is_address = [](const std::string& url) { return !url.empty() && url != "none"; };
  const auto check = [&](std::string_view key, const auto& outcome) {
    if (!outcome) examined.mistakes.push_back(fmt::format("platform.{}: {}", key, outcome.error().message()));
  };
  if (const std::string url = platform.etcd.value_or(""); is_address(url))
    check("etcd", skerry::etcd::parse_endpoints(url));
  if (const std::string url = platform.registry.value_or(""); is_address(url) && !registry_needs_local_files(url)) {
    check("registry", discovery::open_registry(url));
  }
  if (const std::string url = platform.config.value_or(""); !url.contains("_file=")) {
    check("config", config::internal::choose_centre(url, "", config::internal::Reader().environment));
  }
  if (const std::string url = platform.otlp.value_or(""); is_address(url)) {
    check("otlp", otlp::read_settings(url, [](const std::string&) { return std::optional<std::string>(); }));
  }
}

/// Only a warning, because a service may have a newer librdkafka.
void warn_of_kafka_properties(const PlatformEntry& platform, ProjectFile& project) {
  for (const auto& [name, value] : platform.kafka_properties) {
    if (skerry::kafka::internal::is_known_property(name)) continue;
    const std::vector<std::string> names = skerry::kafka::internal::documented_properties();
    const std::string_view nearest = nearest_key(name, std::vector<std::string_view>(names.begin(), names.end()));
    project.warnings.push_back(
        fmt::format("platform.kafka.properties.{}: Kafka clients refuse this name{}; use the names of librdkafka", name,
                    nearest.empty() ? "" : fmt::format(" (did you mean {}?)", nearest)));
  }
}

/// Only a warning, because a client needs just one usable broker.
void warn_of_broker_addresses(std::string_view brokers, ProjectFile& project) {
  while (!brokers.empty()) {
    const std::string_view broker = trim(take_until(brokers, ','));
    const Url url(broker);
    if (broker.empty() || http::Authority::parse(url.scheme.empty() ? broker : url.authority)) continue;
    project.warnings.emplace_back("platform.kafka: expected host:port for each broker, with a port up to 65535");
    return;
  }
}

/// Defaults are read with each route, and the routes may come later, from the registry.
void warn_of_unused_defaults(const SettingValue& section, ProjectFile& project) {
  if (!section.is_mapping() || !section["defaults"].is_mapping()) return;
  if (section["routes"].is_mapping() || !section["routes"].elements().empty()) return;
  boost::json::value with_route = section.with(References::kVerbatim).json();
  with_route.as_object()["routes"] = *parse_json_value(R"([{"path": "/", "service": "any"}])");
  const SettingsDocument document(with_route);
  gateway::check_section(document.root("gateway", section.rules()));
  for (std::string& mistake : document.mistakes()) {
    if (mistake.starts_with("gateway.defaults")) project.warnings.push_back(std::move(mistake));
  }
}

void check_working_directories(ExaminedProject& examined, const std::filesystem::path& folder, bool watches) {
  // With --watch, all builds run before any service starts.
  const bool builds_first = watches && std::ranges::any_of(examined.project.services,
                                                           [](const ServiceEntry& one) { return !one.build.empty(); });
  for (std::size_t i = 0; i < examined.project.services.size(); ++i) {
    const ServiceEntry& service = examined.project.services[i];
    const std::filesystem::path path = folder / service.working_directory;
    if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) continue;
    // A build may create it.
    (builds_first || !service.build.empty() ? examined.project.warnings : examined.mistakes)
        .push_back(fmt::format("services[{}].working_directory: {} is not a directory; create it or correct the path",
                               i, path.string()));
  }
}

void check_authority_files(ExaminedProject& examined) {
  const std::optional<MtlsSettings>& mtls = examined.project.mtls;
  if (!mtls || mtls->authority.empty()) return;
  for (const char* name : {"ca.crt", "ca.key"}) {
    const Result<std::string> text = config::internal::read_secret(mtls->authority / name);
    if (text) continue;
    examined.mistakes.push_back(
        fmt::format("platform.mtls.authority: {}; name a directory with ca.crt and ca.key", text.error().message()));
  }
}

/// Each pod has its own ports, so this is no mistake.
void warn_of_shared_ports(ProjectFile& project, const DevOptions& flags) {
  std::map<std::string, std::string> owners;
  const PlatformPorts ports = flags.free_ports ? PlatformPorts::free() : PlatformPorts();
  if (flags.listen.empty()) owners[std::to_string(ports.gateway)] = "the gateway";
  if (flags.dashboard_listen.empty()) owners[std::to_string(ports.dashboard)] = "the dashboard";
  if (!flags.etcd && !project.platform.etcd) owners[std::to_string(ports.etcd)] = "the registry";
  if (!flags.kafka && !project.platform.kafka) owners[std::to_string(ports.kafka)] = "the broker";
  for (const std::uint16_t port : {ports.otlp_grpc, ports.otlp_http, ports.trace_query}) {
    if (project.platform.otlp.value_or("").empty()) owners[std::to_string(port)] = "the collector";
  }
  for (std::size_t i = 0; i < project.services.size(); ++i) {
    const ServiceEntry& service = project.services[i];
    const auto claim = [&](std::string_view key, const std::string& port) {
      const auto [owner, is_first] = owners.emplace(port, service.name);
      if (port.empty() || port == "0" || is_first) return;
      project.warnings.push_back(
          fmt::format("services[{}].{}: {} has the same port, so `skerry dev` cannot run both; choose another", i, key,
                      owner->second));
    };
    claim("port", std::to_string(service.port));
    claim("sidecar.api_port", sidecar_option(service, "--api-port"));
  }
}

/// These are no mistakes, because `skerry deploy` accepts them.
void warn_of_env_conflicts(ProjectFile& project) {
  for (std::size_t i = 0; i < project.services.size(); ++i) {
    for (const auto& [name, value] : project.services[i].env) {
      const std::string_view conflict = env_conflict(project.platform, project.services[i], name, value);
      if (conflict.empty()) continue;
      project.warnings.push_back(fmt::format("services[{}].env.{}: `skerry dev` refuses this: {}", i, name, conflict));
    }
  }
}

/// Only a warning, because a program may have variables of its own with this prefix.
void warn_of_misspelt_variables(ProjectFile& project) {
  constexpr std::string_view kPrefix = "SKERRY_";
  constexpr std::string_view kNames =
      "ADMIN ADMIN_TOKEN ADVERTISE ALLOWED_CALLERS ALLOWED_HOSTS AMQP AUTHOR AUTH_HEADERS_FROM CACHE_DIRECTORY "
      "CHECK CONFIG CONFIRMED_SLOTS DASHBOARD DASHBOARD_TOKEN DATA DATABASE DATABASE_CONNECTIONS DATA_NAME "
      "DRAIN_DELAY DRAIN_TIMEOUT ETCD ETCD_CA ETCD_CERT ETCD_KEY ETCD_USER EVENTS EXPOSE_WAITING_EVENTS "
      "GATEWAY GRPC_MAX_MESSAGE_BYTES HEAP_SAMPLING HOST_ADDRESS IDENTITY INSTANCE INTERNAL_HOSTS KAFKA "
      "KAFKA_CONFIG KAFKA_PROPERTIES KAFKA_USERS LISTEN LOG_FORMAT LOG_LEVEL MAX_LOG_MESSAGE_BYTES "
      "MAX_SERIES_PER_METRIC METADATA NATIVE_HISTOGRAMS NO_MIGRATE OPEN_PORTS PLACEHOLDER_VARIABLES PROFILES REDIS "
      "REGISTER_AS REGISTER_IN_ETCD REGISTRY REGISTRY_CACHE REQUIRE_CONFIG SECRET_KEYS SECRET_KEY_FILE SERVICE "
      "SERVICE_CONFIG SERVICE_TOKEN SERVICE_VERSION SHED_LOAD SLOT SLOTS SLOT_DATA SLOW_QUERY START_TIMEOUT TAGS "
      "TEST_DATABASE TLS_CA TLS_CERT TLS_CLIENT_CA TLS_KEY WEIGHT WORKERS ZONE ";
  std::vector<std::string_view> known;
  for (std::string_view rest = kNames; !rest.empty();) known.push_back(take_until(rest, ' '));
  for (std::size_t i = 0; i < project.services.size(); ++i) {
    for (const auto& [name, value] : project.services[i].env) {
      if (!name.starts_with(kPrefix)) continue;
      const std::string_view own = std::string_view(name).substr(kPrefix.size());
      if (own.starts_with("CONFIG_") || own.starts_with("SIDECAR_") || std::ranges::count(known, own) > 0) continue;
      if (const std::string_view nearest = nearest_key(own, known); !nearest.empty()) {
        project.warnings.push_back(fmt::format(
            "services[{}].env.{}: Skerry reads no such variable (did you mean {}{}?)", i, name, kPrefix, nearest));
      }
    }
  }
}

/// Only a warning, because the system can run without backups.
void warn_of_failing_backups(ProjectFile& project) {
  if (!project.backup) return;
  const auto has_server = [&project](const ServiceEntry& service) {
    const auto own = service.env.find("SKERRY_DATABASE");
    const std::string url = own != service.env.end() ? own->second : project.platform.database.value_or("");
    return url.contains("://") && !url.starts_with("sqlite:");
  };
  if (!project.backup->partial && (project.platform.kafka || std::ranges::any_of(project.services, has_server))) {
    project.warnings.emplace_back(
        "backup: every backup will be refused, because a database or the broker is external; follow "
        "docs/operate/engines.md, and set backup.partial to save the rest");
  }
}

void check_beyond_reading(ExaminedProject& examined, const std::filesystem::path& folder, const CheckOptions& options) {
  ProjectFile& project = examined.project;
  const bool for_pods = options.use == ProjectUse::kManifests;
  const SettingsDocument document = *SettingsDocument::from_yaml(project.text);
  const SettingValue written = document.root({}, {.folder = folder});
  if (!written.is_mapping()) return;
  const SettingValue root = written.with(for_pods ? References::kDeferred : References::kExpanded);
  if (!has_mistake_in(examined, "gateway")) gateway::check_stages(root["gateway"]);
  for (const std::string& mistake : document.mistakes()) {
    // A stage may name its key in full, which places the mistake better.
    examined.mistakes.push_back(mistake.substr(mistake.starts_with("gateway: gateway.") ? mistake.find(' ') + 1 : 0));
  }
  PlatformEntry platform = project.platform;
  if (for_pods) {
    read_setting(root["platform"], platform);
    if (written["platform"]["otlp"].text().empty()) find_deployed_alert_files(written, project);
    // `skerry deploy` refuses credentials itself, and says how to pass them to the pods.
    if (platform.etcd.value_or("").contains('@')) platform.etcd.reset();
    if (platform.registry.value_or("").contains('@')) platform.registry.reset();
  } else {
    check_working_directories(examined, folder, options.flags != nullptr && options.flags->watch);
    // `skerry dev` can start without the authority, with the certificates of its previous run.
    if (options.flags == nullptr) check_authority_files(examined);
    warn_of_shared_ports(project, options.flags != nullptr ? *options.flags : DevOptions());
    if (options.flags == nullptr) warn_of_env_conflicts(project);
    warn_of_misspelt_variables(project);
    warn_of_failing_backups(project);
  }
  if (options.flags != nullptr && options.flags->etcd) platform.etcd.reset();
  if (options.flags != nullptr && !options.flags->registry.empty()) platform.registry.reset();
  // A list of addresses with a reference among them is incomplete.
  if (!root["platform"]["etcd"].is_sound()) platform.etcd.reset();
  check_alert_files(examined);
  check_engine_addresses(examined, platform);
  warn_of_kafka_properties(platform, project);
  warn_of_broker_addresses(platform.kafka.value_or(""), project);
  if (!has_mistake_in(examined, "gateway")) warn_of_unused_defaults(root["gateway"], project);
}

}  // namespace

Result<ExaminedProject> check_project(const std::string& path, const CheckOptions& options) {
  Result<ExaminedProject> examined = examine_project_file(path, options.use);
  if (!examined) return examined;
  telemetry::TelemetryOptions own{.service = "gateway"};
  // The gateway of `skerry dev` logs the same when it starts.
  if (options.flags != nullptr) own.log.target = telemetry::LogTarget::kNone;
  telemetry::Telemetry telemetry(std::move(own));
  Runtime runtime({.workers = 1});
  const std::filesystem::path folder = std::filesystem::absolute(path).parent_path();
  Result<> checked = runtime.run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry);
    check_beyond_reading(*examined, folder, options);
    co_return;
  });
  if (!checked) return fail(std::move(checked));
  ProjectFile& project = examined->project;
  if (options.use != ProjectUse::kManifests) {
    hide_expanded_values(project.source, folder, examined->mistakes);
    hide_expanded_values(project.source, folder, project.warnings);
  }
  project.warnings = project.source.locate(project.warnings);
  return examined;
}

Result<ProjectFile> read_checked_project(const std::string& path, const CheckOptions& options) {
  Result<ExaminedProject> examined = check_project(path, options);
  if (!examined) return fail(std::move(examined));
  if (examined->mistakes.empty()) return std::move(examined->project);
  return fail(Error::invalid_argument("{}", examined->project.source.located_lines(examined->mistakes)));
}

}  // namespace skerry::platform
