// SPDX-License-Identifier: Apache-2.0
#include "platform/project/service_entry.h"

#include <fmt/format.h>

#include <utility>

#include "platform/collector/alert_settings.h"
#include "platform/project/name_pairs.h"
#include "platform/project/service_keys/check_entry.h"
#include "platform/project/sidecar_entry.h"
#include "platform/project/supervision.h"
#include "platform/settings/fields.h"
#include "platform/settings/service_name.h"
#include "skerry/base/internal/edition.h"
#include "skerry/config/internal/references.h"
#include "skerry/discovery/instance_traits.h"
#include "skerry/discovery/internal/slots.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

constexpr KeyAdvice kComposeAdvice[] = {
    {" args entrypoint image ", "use command for a program with arguments"},
    {" ports expose ", "a program registers a free port, and a command gets one in PORT"},
    {" healthcheck ", "use health_check"},
    {" working_dir ", "use working_directory"},
    {" environment secrets ", "use env, with ${NAME} or ${file:PATH} for secrets"},
    {" mem_limit cpus ulimits ", "use limits"},
    {" replicas deploy ", "use instances or scale"}};

template <class T>
void add_verbatim(Fields& fields, std::string_view key, T& out, std::string_view text) {
  const SettingValue value = fields.custom<T>(key, text);
  if (value.is_written()) read_setting(value.with(References::kVerbatim), out);
}

/// Expands nothing. With -u, an unset variable ends the shell.
TextList read_command(const SettingValue& command) {
  if (!command.is_written()) return {};
  TextList words;
  for (const SettingValue& value : command.with(References::kVerbatim).one_or_more()) {
    std::string& word = words.emplace_back();
    value.read(word);
    if (!command.is_list()) return word.empty() ? TextList() : TextList{"/bin/sh", "-uc", word};
    if (word == "$PORT") word = kPortReference;
  }
  return words;
}

/// The shell expands the variables of a string, and so also sees the service's own. Each instance gets its own port.
void expand_command(const SettingValue& command, TextList& words) {
  if (!command.is_list()) return;
  auto word = words.begin();
  for (const SettingValue& value : command.elements()) {
    for (std::size_t at = word->rfind(kPortReference); at != std::string::npos;) {
      if (at == 0 || (*word)[at - 1] != '$') word->insert(at, "$");
      at = at == 0 ? std::string::npos : word->rfind(kPortReference, at - 1);
    }
    *word = value.holding(boost::json::string(*word)).text();
    ++word;
  }
}

std::string read_metadata(const SettingValue& metadata) {
  if (!metadata.is_written() || metadata.is_text()) return metadata.text();
  if (!metadata.is_list()) return json_text(metadata.json());
  boost::json::object mapping;
  for (const auto& [name, value] : read_name_pairs(metadata.holding(metadata.json()).with(References::kVerbatim))) {
    mapping[name] = value.json();
  }
  return json_text(mapping);
}

void check_traits(Fields& fields, std::string_view key, const discovery::TraitTexts& texts) {
  const auto traits = discovery::parse_traits(texts);
  if (traits) return;
  // The message may begin with the option, as in "--weight: ".
  const std::string& message = traits.error().message();
  fields.refuse(key, message.substr(message.starts_with("--") ? message.find(": ") + 2 : 0));
}

void declare_traits(Fields& fields, ServiceEntry& service) {
  fields.add("version", service.version, "The version that the instances register.");
  fields.add("zone", service.zone, "The zone that they register.");
  fields.add("weight", service.weight, "Their share of the requests, relative to other instances. Defaults to 1.");
  service.tags = read_comma_list(fields.custom<TextList>("tags", "The tags that they register."));
  service.metadata =
      read_metadata(fields.custom<TextsByName, TextList>("metadata", "Further values that they register."));
  service.check = declare_check(fields, "check", "The health check that they register, such as `http:/ready`.");
  check_traits(fields, "weight", {.weight = service.weight});
  check_traits(fields, "metadata",
               {.version = service.version, .zone = service.zone, .tags = service.tags, .metadata = service.metadata});
  check_traits(fields, "check", {.check = service.check});
}

void declare_scale(Fields& fields, ServiceEntry& service) {
  const bool is_fixed = fields.add("instances", service.instances, "The number of processes.");
  if (service.instances < 1 || service.instances > kMaxInstances) {
    fields.refuse("instances", fmt::format("expected 1 to {}", kMaxInstances));
  }
  const SettingValue scale = fields.custom<ScaleEntry>("scale", "Instead of `instances`: scales on demand.");
  if (!scale.is_written()) return;
  if (scale.is_text()) return scale.refuse("expected a mapping such as {min: 0, max: 10}; or use instances");
  if (is_fixed) fields.refuse("instances", "conflicts with `scale`; use its min and max");
  read_setting(scale, service.scale.emplace());
  if (service.scale->lag && service.scale->lag->group.empty()) service.scale->lag->group = service.stored_name();
}

void declare_slots(Fields& fields, ServiceEntry& service) {
  if (!fields.add(
          "slots", service.slots,
          "Instead of `instances`: that many, at least 1, each with a number and a directory that outlast a restart."))
    return;
  if (service.slots < 1 || service.slots > discovery::kMaxSlots)
    return fields.refuse("slots", fmt::format("expected 1 to {}", discovery::kMaxSlots));
  service.instances = service.slots;
  for (const char* key : {"instances", "scale", "once", "release_of", "weight"}) {
    if (fields.lookup(key).is_set()) fields.refuse(key, "conflicts with `slots`; remove one of them");
  }
}

void declare_watching(Fields& fields, ServiceEntry& service) {
  add_verbatim(fields, "build", service.build,
               "A shell command that `skerry dev --watch` runs. It runs in the file's directory, at the start and "
               "after each change. If it fails, the old processes keep serving.");
  add_verbatim(fields, "watch", service.watch,
               "The paths whose changes run `build`, or else restart the service. Defaults to the file's directory.");
  add_verbatim(
      fields, "watch_files", service.watch_files,
      "Patterns for the files that count, such as `*.go`. Defaults to C++ sources with `build`, and to all without.");
  add_verbatim(fields, "watch_ignore", service.watch_ignore,
               "Patterns for the files and directories that do not count. One with a slash matches the path from the "
               "file's directory, and any other a name.");
  if (!service.watch_ignore.empty() && service.build.empty() && service.watch.empty() && service.watch_files.empty()) {
    fields.refuse("watch_ignore", "nothing is watched; add `watch`");
  }
}

void check_launch(Fields& fields, const ServiceEntry& service) {
  if (service.program.empty() == service.command.empty()) {
    return fields.refuse("program", "expected either a program, which uses the Skerry library, or a command");
  }
  if (service.port != 0 && service.command.empty()) {
    fields.refuse("port", "applies only to a command; a program registers a free port");
  }
  if (service.port != 0 && (service.scale ? service.scale->max : service.instances) > 1) {
    fields.refuse("port", "only one instance can listen on it; run one, or listen on $PORT instead");
  }
  if (!service.protocol.empty() && service.protocol != "http1" && service.protocol != "http2") {
    fields.refuse("protocol", "expected http1 or http2");
  }
  if (service.sidecar && service.command.empty()) fields.refuse("sidecar", "applies only to a command");
  if (service.sidecar && service.health_check == kNoHealthCheck) {
    fields.refuse("health_check", "a sidecar needs a program that listens; remove `none`");
  }
  if (service.health_check.empty()) return;
  if (service.health_check == kNoHealthCheck) {
    if (service.command.empty()) return fields.refuse("health_check", "none applies only to a command");
    if (!service.scale || service.scale->lag) return;
    return fields.refuse("scale", "a command without a health check gets no requests, so scale it by lag");
  }
  const auto traits = discovery::parse_traits({.check = service.health_check});
  if (traits && traits->check->kind != discovery::CheckKind::kTtl) return;
  fields.refuse("health_check",
                "expected tcp, http:/PATH, grpc, grpc:SERVICE, none, or a mapping with kind, path, port, "
                "tls, interval, timeout and failures");
}

void declare_lifetime(Fields& fields, ServiceEntry& service) {
  fields.add("once", service.once,
             "Whether the command does its work and exits. Dependents wait for its success. It runs at every start and "
             "after every change of it, without a time limit, so it must be safe to repeat.");
  if (service.once) service.restart = *RestartRule::parse("no");
  fields.add("restart", service.restart,
             "After which exits it starts again: `always`, `on-failure`, `on-failure:N` or `no`. Defaults to `always`, "
             "or to `no` with `once`.");
  if (!service.once) {
    if (service.scale && !service.restart.after_success)
      fields.refuse("restart", "a service with `scale` always restarts; remove one of them");
    return;
  }
  const auto refuse_if = [&](bool conflicts, std::string_view key) {
    if (conflicts)
      fields.refuse(key, "conflicts with `once`, which runs one command that serves no requests; remove one of them");
  };
  refuse_if(!service.program.empty(), "program");
  refuse_if(service.instances > 1, "instances");
  refuse_if(service.scale.has_value(), "scale");
  refuse_if(service.sidecar.has_value(), "sidecar");
  refuse_if(service.port != 0, "port");
  refuse_if(!service.health_check.empty() && service.health_check != kNoHealthCheck, "health_check");
  if (service.restart.after_success) fields.refuse("restart", "with `once`, expected no, on-failure or on-failure:N");
  if (!service.command.empty() && !service.sidecar) service.health_check = kNoHealthCheck;
}

/// What `env` sets stays.
void add_variables_from_files(const SettingValue& entry, const Variables& of_project, ServiceEntry& service) {
  const SettingValue key = entry["env_file"];
  if (!key.is_sound()) return;
  Variables added = key.take(read_env_files(service.env_files, key.rules().folder, of_project)).value_or(Variables());
  if (!service.command.empty()) {
    if (added.contains("PORT") && added["PORT"] != std::to_string(service.port)) {
      key.warn("PORT is ignored, because each instance gets a free port; use `port` to fix it");
    }
    // The shell expands such a command.
    if (entry["command"].is_text()) added.merge(variables_used_in(service.command.back(), of_project));
    added.erase("PORT");
  }
  service.env.merge(added);
}

std::string read_variable(const std::string& name, const SettingValue& variable, const Variables& of_project) {
  if (!variable.is_set()) {
    // As in Compose, a name without a value passes the variable on.
    const std::optional<std::string> inherited = process_variable(name);
    if (!inherited && of_project.contains(name)) return of_project.at(name);
    if (!inherited) variable.refuse("no value here or in the environment; quote a value that is empty or has , or #");
    return inherited.value_or("");
  }
  const bool is_secret =
      name.contains("PASSWORD") || name.contains("SECRET") || name.contains("TOKEN") || name.ends_with("KEY");
  if (is_secret && variable.with(References::kVerbatim).text().starts_with(config::internal::kFileReference)) {
    // Under another name, it may be the location of a key, which the service opens itself.
    if (name.ends_with("PASSWORD") || name.ends_with("SECRET") || name.ends_with("TOKEN")) {
      variable.refuse("the text file:PATH would be the secret; write ${file:PATH} to read the file");
    } else {
      variable.warn("the service gets file:PATH as written; ${file:PATH} reads the file");
    }
  }
  std::string text = variable.text();
  if (text.contains('\0')) variable.refuse("an environment variable cannot hold a NUL byte");
  return text;
}

}  // namespace

Result<> check_service_name(std::string_view key, std::string_view name) {
  if (!name.empty() && name.size() <= 63 && name.find_first_not_of(kServiceNameCharacters) == std::string_view::npos)
    return {};
  return fail(invalid_field(key, kExpectedServiceName));
}

void ServiceEntry::declare(Fields& fields) {
  fields.advise(kComposeAdvice);
  fields.required("name", name,
                  "The name that the service registers under. Up to 63 characters from `a-z`, `0-9`, `-` and `_`.");
  fields.check(check_service_name("name", name));
  if (fields.add("data_name", data_name,
                 "The first name of a renamed service. Its folder, database, consumer groups, jobs, configuration and "
                 "the source of its events keep that name. Defaults to `name`.")) {
    fields.check(check_service_name("data_name", data_name));
    if (fields.lookup("release_of").is_set()) fields.refuse("data_name", "a release has the data of its service");
  }
  fields.add("program", program,
             "An executable that uses the Skerry library, next to the file or next to `skerry`. It gets no arguments; "
             "use a script to pass some.");
  command = read_command(fields.custom<TextList>(
      "command",
      "Instead of `program`: a shell command, or any program and its arguments. It listens on `HOST` and `PORT`. "
      "`skerry run` ends one that listens on all addresses, unless its `env` sets `HOST` to `0.0.0.0`."));
  declare_scale(fields, *this);
  declare_slots(fields, *this);
  fields.custom<TextsByName, TextList>(
      "env",
      "Environment variables. A list holds `NAME=value`, and a name without a value passes on that variable of "
      "`skerry`. Other secrets in its environment do not reach the service.");
  fields.add("env_file", env_files,
             "Files of `NAME=value` lines with further variables. `env` overrides them. A later file overrides an "
             "earlier one.");
  fields.custom("config", "The service's configuration, as the layer above its defaults.");
  fields.add("database_connections", database_connections,
             "The most connections of each instance to PostgreSQL or MySQL. Defaults to 10.");
  if (database_connections == 0) fields.refuse("database_connections", "expected at least 1");
  fields.add("release_of", release_of, "An earlier service whose data this one shares.");
  declare_watching(fields, *this);
  declare_traits(fields, *this);
  fields.add("working_directory", working_directory,
             "Where the processes run, relative to the project file. Defaults to the file's directory for a `command`, "
             "and to that of `skerry` for a `program`.");
  fields.add("port", port,
             "The port of a command that ignores `PORT`; 0 gives each instance a free one. Free ports are from 17000 "
             "to 19999.");
  health_check =
      declare_check(fields, "health_check",
                    "When an instance is ready: `tcp`, `http:/PATH`, `grpc` or `none`. A `command` defaults to `tcp`, "
                    "which does not notice a hang. With `none`, it gets no port and is not registered.");
  fields.add("protocol", protocol,
             "How the gateway calls a command: `http1` or `http2`. Defaults to `http2` only with a gRPC health check.");
  if (SettingShape* shape = fields.described()) shape->words = {"http1", "http2"};
  if (const SettingValue names = fields.lookup("depends_on"); names.is_mapping()) {
    names.refuse(
        "expected a list of names, without conditions: a service is awaited until it is ready, and one with `once: "
        "true` until it has succeeded");
  }
  fields.add("depends_on", depends_on,
             "The services that must be ready, or have succeeded, before this one starts. One that sleeps counts as "
             "ready. At a shutdown, this one stops first.");
  sidecar = declare_sidecar(fields);
  declare_supervision(fields, *this);
  declare_lifetime(fields, *this);
  fields.add("limits", limits, "The memory, processor time and open files that an instance may use.");
  fields.custom<collector::Slo>("slo", "The objectives from which alerts are generated.");
  check_launch(fields, *this);
}

ServiceEntry read_service(const SettingValue& entry, const boost::json::value& typed, bool for_pods,
                          const Variables& variables) {
  ServiceEntry service;
  read_setting(entry, service);
  const SettingValue own = entry.with(for_pods ? References::kVerbatim : References::kExpanded);
  for (const auto& [name, value] : read_name_pairs(own["env"])) {
    if (!for_pods || value.is_set()) service.env[name] = read_variable(name, value, variables);
  }
  if (!for_pods) expand_command(own["command"], service.command);
  if (!for_pods) add_variables_from_files(entry, variables, service);
  for (const char* name : {"SKERRY_SLOT", "SKERRY_SLOTS", "SKERRY_SLOT_DATA"}) {
    if (service.slots > 0 && service.env.contains(name))
      own["env"].refuse(fmt::format("`slots` sets {}; remove it", name));
  }
  if (const auto chosen = service.env.find("SKERRY_EDITION"); chosen != service.env.end()) {
    if (const Result<> accepted = edition::check(chosen->second); !accepted)
      own["env"].refuse(accepted.error().message());
  }
  if (for_pods) service.env.clear();
  const SettingValue settings = own["config"];
  if (settings.is_set() && !settings.is_mapping()) settings.refuse("expected a mapping");
  if (settings.is_mapping() && !for_pods) service.config = settings.holding(typed.at("config")).json();
  return service;
}

}  // namespace skerry::platform
