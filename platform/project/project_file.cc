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

#include "platform/gateway/route_table.h"
#include "platform/gateway/settings.h"
#include "platform/hosting/registry_access.h"
#include "platform/hosting/this_program.h"
#include "platform/project/sidecar_entry.h"
#include "platform/project/supervision.h"
#include "platform/project/triggers.h"
#include "skerry/config/internal/references.h"
#include "skerry/config/internal/small_file.h"
#include "skerry/config/yaml.h"
#include "skerry/discovery/instance_traits.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

// Names become parts of registry keys and of URLs.
bool is_service_name(std::string_view name) {
  return !name.empty() && name.size() <= 63 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string_view::npos;
}

bool is_file(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored);
}

namespace json = boost::json;
using config::internal::expand_references;
using config::internal::kFileReference;
using config::internal::read_secret;

/// What to write instead of a key from Compose.
std::string_view advice_on_key(std::string_view key) {
  constexpr std::pair<std::string_view, std::string_view> kAdvice[] = {
      {" args entrypoint image ", "use command for a program with arguments"},
      {" ports expose ", "a program registers a free port, and a command gets one in PORT"},
      {" healthcheck ", "use health_check"},
      {" working_dir ", "use working_directory"},
      {" environment env_file secrets ", "use env, with ${NAME} or ${file:PATH} for secrets"},
      {" replicas deploy ", "use instances or scale"}};
  for (const auto& [keys, advice] : kAdvice) {
    if (keys.contains(fmt::format(" {} ", key))) return advice;
  }
  return {};
}

bool is_skipped(std::string_view section, ProjectUse use) {
  if (use == ProjectUse::kEverything) return false;
  if (use == ProjectUse::kTriggers) return section != "triggers";
  return section == "services" || section == "service_defaults" || section == "triggers" ||
         section == (use == ProjectUse::kGateway ? "telemetry" : "gateway");
}

Result<> check_mutual_tls(const ProjectFile& project) {
  std::vector<std::string> names;
  for (const ServiceEntry& service : project.services) {
    const std::string path = fmt::format("services[{}]", &service - project.services.data());
    if (service.release_of.empty()) names.push_back(service.name);
    if (!service.command.empty() && !service.sidecar && service.health_check != kNoHealthCheck) {
      return fail(invalid_field(path, "with platform.mtls, a command that serves requests needs sidecar: true"));
    }
    const auto traits = discovery::parse_traits({.check = service.command.empty() ? service.health_check : ""});
    if (traits && traits->check && traits->check->kind != discovery::CheckKind::kTcp && traits->check->port == 0) {
      return fail(invalid_field(path + ".health_check", "with platform.mtls, remove it to probe the admin port"));
    }
  }
  return project.mtls->check_names(names);
}

/// A value of the document, and its path for messages. `value` is null for a missing key.
struct Setting {
  json::value* value = nullptr;
  std::string path;

  Setting operator[](std::string_view key) const {
    return {is_mapping() ? value->get_object().if_contains(key) : nullptr,
            fmt::format("{}{}{}", path, path.empty() ? "" : ".", key)};
  }
  bool is_mapping() const { return value != nullptr && value->is_object(); }
  bool is_list() const { return value != nullptr && value->is_array(); }
  bool is_text() const { return value != nullptr && value->is_string(); }
  bool is_unset() const { return value == nullptr || value->is_null(); }
  std::string text() const { return is_text() ? std::string(std::string_view(value->get_string())) : std::string(); }
  void set(std::string_view to) const { *value = json::string(to); }

  std::vector<std::string> keys() const {
    std::vector<std::string> all;
    if (!is_mapping()) return all;
    for (const auto& member : value->get_object()) all.emplace_back(std::string_view(member.key()));
    return all;
  }
  std::vector<Setting> elements() const {
    std::vector<Setting> all;
    if (!is_list()) return all;
    for (json::value& element : value->get_array()) all.push_back({&element, fmt::format("{}[{}]", path, all.size())});
    return all;
  }
};

/// Checks keys, expands references and rewrites alternative spellings (`env` as a list, `kafka` as a mapping) into the
/// one form that the JSON mapping then reads and validates.
///
/// Works on a document whose scalars are all strings. Keeps the first error and carries on, so steps need no checks.
class ProjectReader {
 public:
  explicit ProjectReader(std::filesystem::path folder) : folder_(std::move(folder)) {}

  /// `typed` is the same document with numbers and booleans, which the services' `config` needs.
  Result<ProjectFile> read(const Setting& root, const Setting& typed, ProjectUse use) {
    if (root.is_unset()) warnings_.emplace_back("the file is empty: there are no services and no routes");
    // Before `services` is skipped: a standalone collector needs the objectives.
    auto monitored = take_objectives(root["services"], use);
    Result<std::optional<MtlsSettings>> mtls = take_mtls_settings(*root.value, folder_);
    if (!mtls) return fail(std::move(mtls));
    for (const std::string& key : root.keys()) {
      if (key.starts_with("x-") || is_skipped(key, use)) {
        root.value->get_object().erase(key);
      }
    }
    constexpr auto kMapped = skerry::internal::json_keys<ProjectFile>();
    std::vector<std::string_view> sections(kMapped.begin(), kMapped.end());
    sections.emplace_back("telemetry");
    sections.emplace_back("triggers");
    sections.emplace_back("policies");
    sections.emplace_back("service_defaults");
    expect_keys(root, sections);
    collector::TelemetrySettings telemetry = take_telemetry(root);
    read_platform(root["platform"], use);
    read_gateway(root["gateway"]);
    std::vector<events::internal::Trigger> triggers = take_triggers(root);
    apply_service_defaults(root);
    const std::vector<Setting> services = expect_list(root["services"], "[{name: order, program: shop-order}]");
    const std::vector<Setting> typed_services = typed["services"].elements();
    for (std::size_t i = 0; i < services.size(); ++i) read_service(services[i], typed_services[i]);
    if (error_) return fail(*error_);
    Result<ProjectFile> project = from_json<ProjectFile>(*root.value, {.unknown_fields = UnknownFields::kReject});
    if (!project) return project;
    project->platform.kafka_properties = std::move(kafka_properties_);
    if (!monitored) return fail(std::move(monitored));
    project->telemetry = std::move(telemetry);
    project->telemetry.alerts.services = *std::move(monitored);
    project->triggers = std::move(triggers);
    project->warnings = std::move(warnings_);
    project->mtls = *std::move(mtls);
    if (!project->mtls || use != ProjectUse::kEverything) return project;
    if (Result<> checked = check_mutual_tls(*project); !checked) return fail(std::move(checked));
    return project;
  }

 private:
  void refuse(const Setting& setting, std::string_view problem) {
    if (!error_) error_ = invalid_field(setting.path.empty() ? "the top level" : setting.path, problem);
  }

  void store(const Setting& setting, const Result<std::string>& text) {
    if (text) {
      setting.set(*text);
    } else {
      refuse(setting, text.error().message());
    }
  }

  void expect_keys(const Setting& setting, std::span<const std::string_view> known) {
    if (setting.value == nullptr) return;
    if (setting.is_unset()) setting.value->emplace_object();
    std::string list;
    for (const std::string_view key : known) list.append(list.empty() ? "" : ", ").append(key);
    if (!setting.is_mapping()) refuse(setting, "expected a mapping (key: value) with the keys " + list);
    for (const std::string& key : setting.keys()) {
      if (std::ranges::find(known, key) != known.end()) continue;
      const std::string_view advice = key.contains(':') ? "put a space after the colon" : advice_on_key(key);
      refuse(setting[key.substr(0, key.find(':'))],
             fmt::format("unknown field; {}{}the keys here are {}", advice, advice.empty() ? "" : "; ", list));
    }
  }

  std::vector<Setting> expect_list(const Setting& setting, std::string_view example) {
    if (setting.value == nullptr) return {};
    if (setting.is_unset()) setting.value->emplace_array();
    if (!setting.is_list()) refuse(setting, fmt::format("expected a list such as {}", example));
    return setting.elements();
  }

  /// A value `for_service` may be a template of the service's own, so a reference that does not resolve is kept.
  void expand(const Setting& setting, bool for_service = false) {
    for (const std::string& key : setting.keys()) expand(setting[key], for_service);
    for (const Setting& element : setting.elements()) expand(element, for_service);
    if (!setting.is_text()) return;
    const std::string text = setting.text();
    if (text.size() > 1 && text.starts_with('$') && text.find_last_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == 0) {
      warnings_.push_back(setting.path + ": $NAME is not expanded; write ${NAME} for an environment variable");
    }
    std::vector<std::string> kept;
    store(setting, expand_references(text, folder_, for_service ? &kept : nullptr));
    for (const std::string& reason : kept) {
      warnings_.push_back(fmt::format("{}: {}; the service gets the reference as written", setting.path, reason));
    }
  }

  /// Also takes a whole value of the form file:PATH. In a service's settings that form is a URI, as in file:x.db.
  void expand_secret(const Setting& setting) {
    const bool is_file = setting.text().starts_with(kFileReference);
    expand(setting);
    if (is_file) store(setting, read_secret(folder_ / setting.text().substr(kFileReference.size())));
  }

  /// Turns the text of a number or a boolean into its value. The JSON mapping refuses any other text.
  static void convert(const Setting& setting) {
    const Result<json::value> parsed = config::parse_yaml(setting.text());
    if (parsed && (parsed->is_number() || parsed->is_bool())) *setting.value = *parsed;
  }

  void read_addresses(const Setting& setting) {
    expand_secret(setting);
    if (!setting.is_list()) return;
    std::string joined;
    for (const Setting& address : setting.elements()) {
      if (!address.is_text()) refuse(address, "expected an address");
      joined.append(joined.empty() ? "" : ",").append(address.text());
    }
    setting.set(joined);
  }

  void read_platform(const Setting& section, ProjectUse use) {
    constexpr auto kMapped = skerry::internal::json_keys<PlatformEntry>();
    std::vector<std::string_view> keys(kMapped.begin(), kMapped.end());
    keys.emplace_back("mtls");
    expect_keys(section, keys);
    read_addresses(section["etcd"]);
    expand(section["registry"]);
    if (const Setting url = section["registry"]; url.is_text()) url.set(absolute_registry_url(url.text(), folder_));
    const Setting brokers = section["kafka"];
    if (brokers.value != nullptr && use != ProjectUse::kEverything) *brokers.value = nullptr;
    if (brokers.is_mapping()) {
      expect_keys(brokers, std::array<std::string_view, 2>{"brokers", "properties"});
      read_kafka_properties(brokers["properties"]);
      json::value addresses = brokers.value->get_object()["brokers"];
      *brokers.value = std::move(addresses);
    }
    read_addresses(brokers);
    read_service_url(section["database"], "postgres", use);
    read_service_url(section["redis"], "redis", use);
    read_service_url(section["amqp"], "amqp", use);
    const Setting collector = section["otlp"];
    if (collector.value != nullptr && use != ProjectUse::kEverything) *collector.value = nullptr;
    if (!collector.is_unset()) expand_secret(collector);
  }

  /// Checks only how the scheme begins; the clients know its variants, such as rediss://. Never quotes the URL.
  void read_service_url(const Setting& url, std::string_view scheme, ProjectUse use) {
    if (url.value != nullptr && use != ProjectUse::kEverything) *url.value = nullptr;
    if (url.is_unset()) return;
    expand_secret(url);
    const std::string text = url.text();
    if (url.is_text() && (text.empty() || (text.starts_with(scheme) && text.contains("://")))) return;
    refuse(url, fmt::format("expected a URL such as {}://user:password@host", scheme));
  }

  void read_kafka_properties(const Setting& properties) {
    for (const std::string& name : read_pairs(properties)) {
      const Setting property = properties[name];
      if (property.is_unset()) refuse(property, "the value is missing; quote a value that has a comma or a #");
      if (name.ends_with(".location") && property.text() != "probe") {
        expand(property);
        resolve_path(property);
      } else {
        expand_secret(property);
      }
      kafka_properties_[name] = property.text();
    }
  }

  void resolve_path(const Setting& setting) const {
    std::string path = setting.text();
    if (path.empty() || path.contains("-----BEGIN ")) return;
    if (path.starts_with(kFileReference)) path.erase(0, kFileReference.size());
    setting.set((folder_ / path).string());
  }

  void read_gateway(const Setting& section) {
    if (section.is_unset() || error_) return;
    auto options = gateway::read_settings(*section.value, {.folder = folder_, .warnings = &warnings_});
    if (!options) {
      error_ = std::move(options).error();
    } else if (const auto table = gateway::RouteTable::make(std::move(options->routes)); !table) {
      refuse(section["routes"], table.error().message());
    }
  }

  /// Removes the section from the document, because the JSON mapping cannot read it.
  std::vector<events::internal::Trigger> take_triggers(const Setting& root) {
    const Setting list = root["triggers"];
    expand(list);
    if (list.value == nullptr || error_) return {};
    auto triggers = read_triggers(*list.value, folder_);
    root.value->get_object().erase("triggers");
    if (triggers) return *std::move(triggers);
    error_ = std::move(triggers).error();
    return {};
  }

  /// Copies the section's keys into the services that lack them, and removes it from the document.
  void apply_service_defaults(const Setting& root) {
    const Setting defaults = root["service_defaults"];
    if (defaults.value == nullptr) return;
    expect_keys(defaults, kSupervisionKeys);
    for (const std::string& key : defaults.keys()) {
      for (const Setting& service : root["services"].elements()) {
        const bool has_fixed_port = !service["port"].is_unset() || !service["sidecar"]["api_port"].is_unset();
        if (!service.is_mapping() || (key == "restart_order" && has_fixed_port)) continue;
        service.value->get_object().emplace(key, *defaults[key].value);
      }
    }
    root.value->get_object().erase("service_defaults");
  }

  void read_sidecar(const Setting& service) {
    const Setting sidecar = service["sidecar"];
    expand(sidecar);
    if (sidecar.value == nullptr || error_) return;
    Result<json::value> options = read_sidecar_options(*sidecar.value, folder_);
    if (!options) return refuse(service, options.error().message());
    *sidecar.value = *std::move(options);
  }

  /// Removes each `slo` from the document, because the JSON mapping cannot read it.
  Result<std::vector<collector::MonitoredService>> take_objectives(const Setting& services, ProjectUse use) {
    if (services.is_unset() || use == ProjectUse::kGateway || use == ProjectUse::kTriggers) return {};
    auto monitored = collector::read_monitored_services(*services.value, folder_);
    for (const Setting& service : services.elements()) {
      if (service.is_mapping()) service.value->get_object().erase("slo");
    }
    return monitored;
  }

  /// Removes the section from the document, because the JSON mapping cannot read it.
  collector::TelemetrySettings take_telemetry(const Setting& root) {
    const Setting section = root["telemetry"];
    if (section.value == nullptr || error_) return {};
    auto settings = collector::read_telemetry_settings(*section.value, folder_);
    root.value->get_object().erase("telemetry");
    if (settings) return *std::move(settings);
    error_ = std::move(settings).error();
    return {};
  }

  /// Reads a mapping of scalars, or turns a list of NAME=value into one. Returns the names.
  std::vector<std::string> read_pairs(const Setting& setting) {
    if (setting.value == nullptr) return {};
    if (setting.is_text()) refuse(setting, "expected a mapping (NAME: value) or a list of NAME=value");
    if (!setting.is_mapping()) {
      json::object pairs;
      for (const Setting& element : setting.elements()) {
        if (!element.is_text()) refuse(element, "expected NAME=value; or write a mapping (NAME: value) without dashes");
        const std::string pair = element.text();
        const std::string name = pair.substr(0, pair.find('='));
        if (!pairs.emplace(name, nullptr).second) refuse(element, "duplicate name " + name);
        if (name != pair) pairs[name] = json::string(std::string_view(pair).substr(name.size() + 1));
      }
      *setting.value = std::move(pairs);
    }
    for (const std::string& name : setting.keys()) {
      const Setting pair = setting[name];
      if (name.empty() || name.contains('=') || name.ends_with(' ') || (name.contains(':') && pair.is_unset())) {
        refuse(setting, "a name is malformed; write NAME: value in a mapping, or NAME=value in a list");
      }
      if (pair.is_mapping() || pair.is_list()) refuse(pair, "expected a single value; quote it if it is meant as text");
    }
    return setting.keys();
  }

  void read_environment(const Setting& env) {
    for (const std::string& name : read_pairs(env)) {
      const Setting variable = env[name];
      const bool is_secret =
          name.contains("PASSWORD") || name.contains("SECRET") || name.contains("TOKEN") || name.ends_with("KEY");
      if (is_secret && variable.text().starts_with(kFileReference)) {
        warnings_.push_back(variable.path + ": the service gets file:PATH as written; ${file:PATH} reads the file");
      }
      expand(variable, true);
      if (variable.text().contains('\0')) refuse(variable, "an environment variable cannot hold a NUL byte");
      if (!variable.is_unset()) continue;
      // As in Compose, a name without a value passes the variable on.
      const std::optional<std::string> inherited = process_variable(name);
      if (!inherited) {
        refuse(variable, "no value here or in the environment; quote a value that is empty or has , or #");
      }
      variable.set(inherited.value_or(""));
    }
  }

  /// Rewrites lists and mappings into the text that the service's options take.
  void read_traits(const Setting& service) {
    for (const char* key : {"version", "zone", "weight", "tags", "metadata", "check", "health_check"}) {
      expand(service[key]);
    }
    if (service["tags"].is_list()) read_addresses(service["tags"]);
    for (const char* key : {"port", "tls", "interval_ms", "timeout_ms", "failures"}) {
      convert(service["check"][key]);
      convert(service["health_check"][key]);
    }
    if (service["metadata"].is_list()) read_pairs(service["metadata"]);
    for (const Setting& setting : {service["metadata"], service["check"], service["health_check"]}) {
      if (setting.is_mapping()) setting.set(json_text(*setting.value));
    }
  }

  /// Turns a single string into a list of one.
  static void make_list(const Setting& setting) {
    if (setting.is_text()) *setting.value = json::array(1, json::value(json::string(setting.text())));
  }

  /// The shell expands the variables of a string, and so also sees the service's own.
  void read_command(const Setting& command) {
    if (command.is_text()) {
      const std::string line = command.text();
      json::array& words = command.value->emplace_array();
      if (line.empty()) return;
      for (const std::string_view word : std::array<std::string_view, 3>{"/bin/sh", "-c", line}) {
        words.emplace_back(json::string(word));
      }
      return;
    }
    for (const Setting& word : command.elements()) {
      if (word.text() == "$PORT") word.set(kPortReference);
      if (!word.text().contains(kPortReference)) expand(word, true);
    }
  }

  void read_scale(const Setting& service) {
    const Setting scale = service["scale"];
    if (scale.value == nullptr) return;
    if (scale.is_text()) return refuse(scale, "expected a mapping such as {min: 0, max: 10}; or use instances");
    if (!service["instances"].is_unset()) refuse(service["instances"], "conflicts with `scale`; use its min and max");
    expect_keys(scale, skerry::internal::json_keys<ScaleEntry>());
    expand(scale);
    for (const char* key : {"min", "max", "concurrency", "target_utilization", "max_waiting"}) convert(scale[key]);
    const Setting lag = scale["lag"];
    if (lag.is_mapping() && lag["topic"].value != nullptr && lag["topics"].value == nullptr) {
      json::value topic = *lag["topic"].value;
      lag.value->get_object().erase("topic");
      lag.value->get_object()["topics"] = std::move(topic);
    }
    expect_keys(lag, skerry::internal::json_keys<LagEntry>());
    if (!lag.is_mapping()) return;
    make_list(lag["topics"]);
    convert(lag["threshold"]);
    if (lag["group"].text().empty()) lag.value->get_object()["group"] = json::string(service["name"].text());
  }

  void read_service(const Setting& service, const Setting& typed) {
    constexpr auto kMapped = skerry::internal::json_keys<ServiceEntry>();
    std::vector<std::string_view> keys(kMapped.begin(), kMapped.end());
    keys.emplace_back("slo");
    expect_keys(service, keys);
    for (const char* key : {"name", "program", "instances", "release_of"}) expand(service[key]);
    for (const char* key : {"working_directory", "port", "protocol", "depends_on"}) expand(service[key]);
    for (const std::string_view key : kSupervisionKeys) expand(service[key]);
    convert(service["instances"]);
    convert(service["port"]);
    make_list(service["depends_on"]);
    read_command(service["command"]);
    read_scale(service);
    read_sidecar(service);
    read_environment(service["env"]);
    read_traits(service);
    if (const Setting settings = service["config"]; !settings.is_unset()) {
      *settings.value = *typed["config"].value;
      expand(settings, true);
    }
  }

  const std::filesystem::path folder_;
  std::optional<Error> error_;
  std::vector<std::string> warnings_;
  std::map<std::string, std::string> kafka_properties_;
};

Result<ProjectFile> project_of(std::string_view text, const std::filesystem::path& folder, ProjectUse use) {
  Result<json::value> typed = config::parse_yaml(text);
  if (!typed) return fail(std::move(typed));
  Result<json::value> strings = config::parse_yaml_as_strings(text);
  if (!strings) return fail(std::move(strings));
  return ProjectReader(folder).read({&*strings, ""}, {&*typed, ""}, use);
}

Result<> check_launch(const ServiceEntry& service) {
  if (service.program.empty() == service.command.empty()) {
    return fail(invalid_field("program", "expected either a program, which uses the Skerry library, or a command"));
  }
  if (service.port != 0 && service.command.empty()) {
    return fail(invalid_field("port", "applies only to a command; a program registers a free port"));
  }
  if (service.port != 0 && (service.scale ? service.scale->max : service.instances) > 1) {
    return fail(invalid_field("port", "only one instance can listen on it; run one, or listen on $PORT instead"));
  }
  if (!service.protocol.empty() && service.protocol != "http1" && service.protocol != "http2") {
    return fail(invalid_field("protocol", "expected http1 or http2"));
  }
  if (service.sidecar && service.command.empty()) return fail(invalid_field("sidecar", "applies only to a command"));
  if (service.sidecar && service.health_check == kNoHealthCheck) {
    return fail(invalid_field("health_check", "a sidecar needs a program that listens; remove `none`"));
  }
  if (service.health_check.empty()) return {};
  if (service.health_check == kNoHealthCheck) {
    if (service.command.empty()) return fail(invalid_field("health_check", "none applies only to a command"));
    if (!service.scale || service.scale->lag) return {};
    return fail(invalid_field("scale", "a command without a health check gets no requests, so scale it by lag"));
  }
  const auto traits = discovery::parse_traits({.check = service.health_check});
  if (traits && traits->check->kind != discovery::CheckKind::kTtl) return {};
  return fail(invalid_field("health_check",
                            "expected tcp, http:/PATH, grpc, grpc:SERVICE, none, or a mapping with kind, path, port, "
                            "tls, interval_ms, timeout_ms and failures"));
}

/// A depth-first search. `path` holds the services that lead to this one, and `checked` those without a cycle.
Result<> check_dependencies(const std::vector<ServiceEntry>& services, std::size_t index,
                            std::vector<std::string_view>& path, std::set<std::size_t>& checked) {
  if (checked.contains(index)) return {};
  const std::string field = fmt::format("services[{}].depends_on", index);
  path.push_back(services[index].name);
  for (const std::string& name : services[index].depends_on) {
    const auto found = std::ranges::find(services, name, &ServiceEntry::name);
    if (found == services.end()) {
      return fail(invalid_field(field, fmt::format("the project file has no service \"{}\"", name)));
    }
    if (const auto start = std::ranges::find(path, name); start != path.end()) {
      return fail(invalid_field(field, fmt::format("the dependencies form a cycle: {} -> {}; remove one of them",
                                                   fmt::join(start, path.end(), " -> "), name)));
    }
    const auto next = static_cast<std::size_t>(found - services.begin());
    if (Result<> valid = check_dependencies(services, next, path, checked); !valid) return valid;
  }
  path.pop_back();
  checked.insert(index);
  return {};
}

}  // namespace

Result<> ServiceEntry::validate() const {
  if (!is_service_name(name)) {
    return fail(invalid_field("name", "expected 1 to 63 of the characters a-z, 0-9, - and _"));
  }
  if (instances < 1 || instances > kMaxInstances) {
    return fail(invalid_field("instances", fmt::format("expected 1 to {}", kMaxInstances)));
  }
  if (!config.is_null() && !config.is_object()) return fail(invalid_field("config", "expected a mapping"));
  if (const auto traits = discovery::parse_traits({version, zone, weight, tags, metadata, check}); !traits) {
    // The message begins with the option, as in "--weight: ".
    const std::string& message = traits.error().message();
    const std::size_t colon = message.starts_with("--") ? message.find(": ") : std::string::npos;
    if (colon == std::string::npos) return fail(invalid_field("metadata", message));
    return fail(invalid_field(message.substr(2, colon - 2), message.substr(colon + 2)));
  }
  if (!watch.empty() && build.empty()) return fail(invalid_field("watch", "needs a `build` command to run"));
  if (Result<> valid = check_supervision(*this); !valid) return valid;
  return check_launch(*this);
}

Result<> ProjectFile::validate() const {
  if (services.size() > kMaxServices) {
    return fail(invalid_field("services", fmt::format("expected at most {} services", kMaxServices)));
  }
  std::set<std::string_view> names;
  for (std::size_t i = 0; i < services.size(); ++i) {
    if (!services[i].release_of.empty() && !names.contains(services[i].release_of)) {
      return fail(invalid_field(fmt::format("services[{}].release_of", i), "expected the name of an earlier service"));
    }
    if (names.insert(services[i].name).second) continue;
    return fail(
        invalid_field(fmt::format("services[{}].name", i),
                      fmt::format("duplicate service \"{}\"; use `instances:` to run several", services[i].name)));
  }
  std::vector<std::string_view> path;
  std::set<std::size_t> checked;
  for (std::size_t i = 0; i < services.size(); ++i) {
    if (Result<> valid = check_dependencies(services, i, path, checked); !valid) return valid;
  }
  return {};
}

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

Result<ProjectFile> parse_project_file(const std::string& text) {
  return project_of(text, {}, ProjectUse::kEverything);
}

Result<ProjectFile> read_project_file(const std::string& path, ProjectUse use) {
  const Result<std::string> text = config::internal::read_small_file(path, config::kMaxYamlBytes);
  if (!text) return fail(text.error());
  Result<ProjectFile> project = project_of(*text, std::filesystem::absolute(path).parent_path(), use);
  if (!project) return fail(std::move(project).error().annotate(path));
  project->text = *text;
  return project;
}

Result<ProjectFile> expand_again(const ProjectFile& project, const std::string& path) {
  return project_of(project.text, std::filesystem::absolute(path).parent_path(), ProjectUse::kEverything);
}

}  // namespace skerry::platform
