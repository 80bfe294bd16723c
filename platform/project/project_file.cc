// SPDX-License-Identifier: Apache-2.0
#include "platform/project/project_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <span>
#include <utility>

#include "platform/gateway/settings.h"
#include "platform/hosting/this_program.h"
#include "platform/project/combinations/unused_keys.h"
#include "platform/project/kubernetes_entry.h"
#include "platform/project/supervision.h"
#include "platform/project/triggers.h"
#include "platform/settings/expanded_values.h"
#include "platform/settings/fields.h"
#include "platform/settings/json_schema.h"
#include "platform/settings/nearest_key.h"
#include "platform/settings/project_sections.h"
#include "skerry/base/internal/edition.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/config/yaml.h"
#include "skerry/discovery/instance_traits.h"

namespace skerry::platform {
namespace {

bool is_file(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored);
}

/// The top level. Which sections are read depends on the ProjectUse.
struct ProjectSections {
  static void declare(Fields& fields) {
    static constexpr KeyAdvice kAdvice[] = {
        {" version networks volumes ", "remove it, since only Compose needs it"},
        {" routes defaults auth tls ", "indent it under gateway"},
        {" etcd kafka database redis amqp otlp registry mtls ", "indent it under platform"},
        {" metrics logs traces alerts ", "indent it under telemetry"}};
    fields.advise(kAdvice);
    fields.ignore_prefix(kFreeSectionPrefix);
    fields.custom<PlatformEntry>("platform", "The engines that replace the embedded ones.");
    fields.custom<gateway::GatewayOptions>("gateway", "The routes and the other settings of the gateway.");
    if (SettingShape* shape = fields.described()) shape->guards_access = true;
    fields.custom<std::vector<ServiceEntry>>("services", "The services to run.");
    if (SettingShape* shape = fields.described()) shape->is_switch = false;
    fields.custom<collector::TelemetrySettings>("telemetry", "What the collector keeps, and when it alerts.");
    declare_triggers(fields, "triggers", "Deliver events to HTTP endpoints.");
    fields.custom<std::vector<Policy>>("policies", "Who may call whom, under mutual TLS.");
    if (SettingShape* shape = fields.described()) shape->is_switch = false;
    fields.custom<ServiceDefaults>("service_defaults", "Keys for every service that does not set them.");
    fields.custom<std::optional<BackupEntry>>("backup", "Scheduled backups of the data directory.");
    fields.custom<std::vector<EnvFile>>("env_file",
                                        "Files such as `.env` with the variables that this file refers to.");
    fields.custom<std::optional<KubernetesEntry>>("kubernetes", "Settings for the manifests of `skerry deploy`.");
    // Stored projects have this key. It has no effect, so the schema and the reference leave it out.
    if (fields.described() != nullptr) return;
    const SettingValue key = fields.custom("edition", {});
    if (const Result<> accepted = edition::check(key.text()); !accepted) key.refuse(accepted.error().message());
  }
};

void check_mutual_tls(const SettingValue& root, const ProjectFile& project) {
  std::vector<std::string> names;
  for (const ServiceEntry& service : project.services) {
    const std::string path = fmt::format("services[{}]", &service - project.services.data());
    if (service.release_of.empty()) names.push_back(service.name);
    if (!service.command.empty() && !service.sidecar && service.health_check != kNoHealthCheck) {
      root.refuse(invalid_field(path, "with platform.mtls, a command that serves requests needs sidecar: true"));
    }
    const auto traits = discovery::parse_traits({.check = service.command.empty() ? service.health_check : ""});
    if (traits && traits->check && traits->check->kind != discovery::CheckKind::kTcp && traits->check->port == 0) {
      root.refuse(invalid_field(path + ".health_check", "with platform.mtls, remove it to probe the admin port"));
    }
  }
  project.mtls->check_names(root, names);
}

std::string no_such_service(std::string_view name, const std::vector<ServiceEntry>& services) {
  std::vector<std::string_view> names;
  names.reserve(services.size());
  for (const ServiceEntry& service : services) names.emplace_back(service.name);
  const std::string_view nearest = nearest_key(name, names);
  return fmt::format("the project file has no service \"{}\"{}", name,
                     nearest.empty() ? "" : fmt::format(" (did you mean {}?)", nearest));
}

/// A depth-first search. `path` holds the services that lead to this one, and `visited` those that were reached.
void check_dependencies(const std::vector<SettingValue>& entries, const std::vector<ServiceEntry>& services,
                        std::size_t index, std::vector<std::string_view>& path, std::set<std::size_t>& visited) {
  const SettingValue key = entries[index]["depends_on"];
  if (!visited.insert(index).second || !key.is_sound()) return;
  path.push_back(services[index].name);
  for (const std::string& name : services[index].depends_on) {
    const auto found = std::ranges::find(services, name, &ServiceEntry::name);
    if (found == services.end()) {
      key.refuse(no_such_service(name, services));
    } else if (const auto start = std::ranges::find(path, name); start != path.end()) {
      key.refuse(fmt::format("the dependencies form a cycle: {} -> {}; remove one of them",
                             fmt::join(start, path.end(), " -> "), name));
    } else {
      check_dependencies(entries, services, static_cast<std::size_t>(found - services.begin()), path, visited);
    }
  }
  path.pop_back();
}

void check_service_names(const std::vector<SettingValue>& entries, const std::vector<ServiceEntry>& services) {
  std::set<std::string_view> names;
  std::vector<std::string_view> path;
  std::set<std::size_t> visited;
  for (std::size_t i = 0; i < services.size(); ++i) {
    const ServiceEntry& service = services[i];
    if (!service.release_of.empty() && !names.contains(service.release_of)) {
      entries[i]["release_of"].refuse("expected the name of an earlier service");
    }
    if (!names.insert(service.name).second) {
      entries[i]["name"].refuse(fmt::format("duplicate service \"{}\"; use `instances:` to run several", service.name));
    }
    check_dependencies(entries, services, i, path, visited);
  }
}

void share_data_names(const std::vector<SettingValue>& entries, std::vector<ServiceEntry>& services) {
  for (std::size_t i = 0; i < services.size(); ++i) {
    ServiceEntry& service = services[i];
    for (const ServiceEntry& other : services) {
      if (service.release_of == other.name) service.data_name = other.data_name;
      if (&other == &service || service.data_name.empty() || !service.release_of.empty()) continue;
      if (other.name == service.data_name || (other.release_of.empty() && other.data_name == service.data_name))
        entries[i]["data_name"].refuse(fmt::format("the service {} uses that name; rename one of them", other.name));
    }
  }
}

void read_services(const SettingValue& root, const boost::json::value& typed, bool for_pods, ProjectFile& project) {
  const SettingValue defaults = root["service_defaults"];
  ReadingRules rules = root.rules();
  rules.defaults = &defaults;
  const SettingValue list = root["services"].with(std::move(rules));
  if (list.is_set() && !list.is_list()) list.refuse("expected a list such as [{name: order, program: shop-order}]");
  const std::vector<SettingValue> entries = list.elements();
  if (entries.size() > kMaxServices) return list.refuse(fmt::format("expected at most {} services", kMaxServices));
  for (const SettingValue& entry : entries) {
    project.services.push_back(
        read_service(entry, typed.at("services").at(project.services.size()), for_pods, project.source.variables));
  }
  ServiceDefaults unused;
  read_setting(defaults, unused);
  // A service whose name was refused may be the one that others refer to.
  if (std::ranges::count(project.services, std::string(), &ServiceEntry::name) > 0) return;
  check_service_names(entries, project.services);
  share_data_names(entries, project.services);
  read_kubernetes(root["kubernetes"].with(for_pods ? References::kExpanded : References::kDeferred), project.services);
  if (project.mtls) check_mutual_tls(root, project);
}

/// What a standalone server needs of the section `platform`.
SettingValue without_engines(const SettingValue& platform, bool needs_centre) {
  if (!platform.is_mapping()) return platform;
  boost::json::value keys = platform.with(References::kVerbatim).json();
  for (const char* key : {"kafka", "database", "redis", "amqp", "otlp"}) keys.get_object().erase(key);
  if (!needs_centre) keys.get_object().erase("config");
  return platform.holding(keys);
}

ProjectFile read_for_manifests(const SettingValue& root, const boost::json::value& typed) {
  const SettingValue deferred = root.with(References::kDeferred);
  PlatformEntry platform;
  read_setting(deferred["platform"], platform);
  gateway::check_section(deferred["gateway"]);
  // With another collector, no pod reads this section.
  const SettingValue otlp = root.with(References::kVerbatim)["platform"]["otlp"];
  collector::TelemetrySettings telemetry;
  if (otlp.text().empty()) read_setting(deferred["telemetry"], telemetry);
  // This machine's paths mean nothing in a pod, so relative ones stay relative.
  const SettingValue unplaced = root.with({.references = References::kExpanded, .needs_values = true});
  ProjectFile project;
  project.mtls = read_mtls_settings(unplaced);
  read_setting(unplaced["platform"]["broker"], project.broker);
  if (root["backup"].is_mapping()) root["backup"].warn("the manifests take no backups; back up the volumes yourself");
  read_services(unplaced, typed, true, project);
  project.telemetry.alerts.services = collector::read_monitored_services(unplaced["services"]);
  project.triggers = read_triggers(root["triggers"].with(References::kVerbatim));
  for (events::internal::Trigger& trigger : project.triggers) trigger.headers = {};
  return project;
}

/// `typed` is the same document with numbers and booleans.
ProjectFile read_sections(const SettingValue& root, const boost::json::value& typed, ProjectUse use,
                          const Variables& variables) {
  if (!root.is_set())
    root.warn("the file is empty: there are no services and no routes, and the default retention applies");
  ProjectSections sections;
  if (use != ProjectUse::kTriggers) read_setting(root, sections);
  if (use == ProjectUse::kManifests) return read_for_manifests(root, typed);
  const bool is_whole = use == ProjectUse::kEverything;
  ProjectFile project;
  project.source.variables = variables;
  project.mtls = read_mtls_settings(root);
  if (is_whole || use == ProjectUse::kTriggers) project.triggers = read_triggers(root["triggers"]);
  if (use == ProjectUse::kTriggers) return project;
  const bool needs_centre =
      use == ProjectUse::kGateway && root["gateway"].is_mapping() && root["gateway"]["registry_config"].is_set();
  read_setting(is_whole ? root["platform"] : without_engines(root["platform"], needs_centre), project.platform);
  if (is_whole) read_setting(root["platform"]["broker"], project.broker);
  if (is_whole && root["backup"].is_set()) read_setting(root["backup"], project.backup);
  if (const SettingValue section = root["gateway"]; use != ProjectUse::kCollector) {
    gateway::check_section(section);
    if (section.is_sound()) project.gateway = section.with(References::kVerbatim).json();
  }
  if (use == ProjectUse::kGateway) {
    project.triggers = read_trigger_targets(root["triggers"]);
    return project;
  }
  if (is_whole) read_services(root, typed, false, project);
  read_setting(root["telemetry"], project.telemetry);
  project.telemetry.alerts.services = collector::read_monitored_services(root["services"]);
  return project;
}

void warn_of_unread_variables(const SettingValue& root, const ProjectSource& source, ProjectUse use) {
  if (!root.is_mapping() || source.files.empty()) return;
  if (use == ProjectUse::kManifests) {
    if (std::ranges::none_of(std::span(source.files).subspan(source.layers.size()), is_file)) return;
    return root["env_file"].warn(
        "`skerry deploy` does not read these files; put their variables into the Secret, and export those that the "
        "manifests need");
  }
  if (root["env_file"].is_written() || !source.text.contains("${") || !is_file(root.rules().folder / ".env")) return;
  const auto bytes = read_file(root.rules().folder / ".env", config::kMaxYamlBytes);
  Variables names;
  for (const EnvAssignment& entry : parse_env_file(bytes.value_or("")).value_or(std::vector<EnvAssignment>())) {
    if (entry.name != "PORT") names[entry.name] = "";
  }
  const Variables used = variables_used_in(source.text, names);
  if (!used.empty())
    root.warn(fmt::format(".env sets {}, but is not read; add the line `env_file: .env`", used.begin()->first));
}

Result<ExaminedProject> examine(const ProjectSource& source, const std::filesystem::path& folder, ProjectUse use) {
  const std::string& text = source.text;
  const Result<boost::json::value> typed = config::parse_yaml(text);
  if (!typed) return fail(typed.error());
  const Result<SettingsDocument> document = SettingsDocument::from_yaml(text);
  if (!document) return fail(document.error());
  const SettingValue root =
      document->root({}, {.folder = folder, .references = References::kExpanded, .needs_values = true});
  ProjectFile project = read_sections(root, *typed, use, source.variables);
  if (use == ProjectUse::kEverything || use == ProjectUse::kManifests)
    object_to_unused_project_keys(root, !project.platform.otlp.value_or("").empty());
  warn_of_unread_variables(root, source, use);
  project.source = source;
  project.warnings = document->warnings();
  project.text = text;
  std::vector<std::string> mistakes = document->mistakes();
  if (use != ProjectUse::kManifests) {
    hide_expanded_values(source, folder, mistakes);
    hide_expanded_values(source, folder, project.warnings);
  }
  return ExaminedProject{std::move(project), std::move(mistakes)};
}

Result<ProjectFile> without_mistakes(Result<ExaminedProject> examined) {
  if (!examined) return fail(std::move(examined));
  if (examined->mistakes.empty()) return std::move(examined->project);
  return fail(Error::invalid_argument("{}", examined->project.source.located_lines(examined->mistakes)));
}

}  // namespace

void insert_port(std::vector<std::string>& arguments, std::uint16_t port) {
  for (std::string& argument : arguments) {
    for (std::size_t at = argument.find(kPortReference); at != std::string::npos; at = argument.find(kPortReference)) {
      argument.replace(at, kPortReference.size(), std::to_string(port));
    }
  }
}

Result<std::string> find_program(const std::string& program, const std::string& project_path) {
  const std::filesystem::path beside_file = std::filesystem::absolute(project_path).parent_path() / program;
  const std::filesystem::path beside_binary = this_program().parent_path() / program;
  for (const auto& candidate : {beside_file, beside_binary}) {
    if (::access(candidate.c_str(), X_OK) == 0 && is_file(candidate)) return candidate.string();
  }
  if (is_file(beside_file)) {
    return fail(Error::not_found("the program {} is not executable; run chmod +x on it", beside_file.string()));
  }
  if (program.contains(' ')) {
    return fail(Error::not_found("there is no program {}; a program takes no arguments, so write `command` instead",
                                 beside_file.string()));
  }
  return fail(Error::not_found("the program \"{}\" was not found at {} or {}; build it, or correct its name", program,
                               beside_file.string(), beside_binary.string()));
}

std::string project_file_schema() { return json_schema(shape_of<ProjectSections>(), "The project file of Skerry"); }

Result<ProjectFile> parse_project_file(const std::string& text) {
  return without_mistakes(examine({.text = text, .layers = {{"", text}}}, {}, ProjectUse::kEverything));
}

Result<ExaminedProject> examine_project_file(const std::string& path, ProjectUse use) {
  const Result<ProjectSource> source = read_project_source(path, use != ProjectUse::kManifests);
  if (!source) return fail(source.error());
  Result<ExaminedProject> examined = examine(*source, std::filesystem::absolute(path).parent_path(), use);
  if (!examined) return fail(std::move(examined).error().annotate(path));
  return examined;
}

Result<ProjectFile> read_project_file(const std::string& path, ProjectUse use) {
  return without_mistakes(examine_project_file(path, use));
}

Result<ProjectFile> expand_again(const ProjectFile& project, const std::string& path) {
  const std::filesystem::path folder = std::filesystem::absolute(path).parent_path();
  return without_mistakes(examine(project.source, folder, ProjectUse::kEverything));
}

}  // namespace skerry::platform
