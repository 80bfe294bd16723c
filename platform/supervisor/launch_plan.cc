// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/launch_plan.h"

#include <filesystem>
#include <utility>

#include "platform/hosting/this_program.h"
#include "platform/project/sidecar_entry.h"
#include "platform/project/sidecar_settings.h"
#include "platform/settings/project_source.h"
#include "platform/supervisor/open_ports.h"
#include "skerry/discovery/internal/slots.h"
#include "skerry/process/options.h"
#include "skerry/sql/internal/reset_variable.h"

namespace skerry::platform {
namespace {

constexpr const char* kShellCharacters = "|&;<>()$`\\\"'*?[#~={";

Result<std::string> working_directory_of(const ServiceEntry& service, const std::string& project_file) {
  if (service.working_directory.empty() && service.command.empty()) return std::string();
  const std::filesystem::path path = std::filesystem::absolute(project_file).parent_path() / service.working_directory;
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) return path.string();
  return fail(Error::not_found("{}: the working directory {} does not exist", service.name, path.string()));
}

Result<std::string> find_command(const DevSettings& settings, const ServiceEntry& service, const std::string& folder) {
  const Environment& variables = service.env.contains("PATH") ? service.env : settings.inherited;
  Result<std::string> path = find_executable(service.command.front(), variables, folder);
  if (!path) return fail(std::move(path).error().annotate(service.name));
  return path;
}

// A sidecar must not end a program at a breakpoint sooner than the service's own key allows.
ServiceEntry with_patient_sidecar(ServiceEntry service) {
  const Result<std::chrono::milliseconds> timeout = parse_duration_setting(service.unresponsive_timeout);
  const bool is_longer = timeout && (timeout->count() == 0 || *timeout > SidecarSettings().unhealthy_timeout);
  if (is_longer && sidecar_option(service, "--unhealthy-timeout").empty()) {
    service.sidecar->push_back(fmt::format("--unhealthy-timeout={}ms", timeout->count()));
  }
  return service;
}

// Another collector may not be able to add up what the worker processes of one instance send.
bool gets_resource_id(const DevSettings& settings, const ServiceEntry& service) {
  return !service.command.empty() && settings.project.platform.otlp.value_or("").empty() &&
         variable_in(service.env, "OTEL_EXPORTER_OTLP_ENDPOINT").empty() &&
         variable_in(service.env, "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT").empty();
}

OpenPort open_port_rule(const DevSettings& settings, const ServiceEntry& service) {
  if (allowed_ports_of(service).are_all) return OpenPort::kAllowed;
  return settings.options.is_production ? OpenPort::kRefused : OpenPort::kWarned;
}

void plan_command(const ServiceEntry& service, InstanceOptions& instance) {
  ProcessOptions& process = instance.program;
  process.arguments.assign(service.command.begin() + 1, service.command.end());
  if (service.sidecar) {
    process.program = this_program().string();
    process.arguments = sidecar_arguments(with_patient_sidecar(service));
    return;
  }
  instance.gets_port = service.health_check != kNoHealthCheck;
  instance.port = service.port;
}

bool is_shell_command(const std::vector<std::string>& command) {
  return command.size() == 3 && command[0] == "/bin/sh" && (command[1] == "-c" || command[1] == "-uc");
}

std::string quoted_for_shell(std::string_view word) {
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return quoted + "'";
}

std::string reset_command(const DevSettings& settings, const ServiceEntry& service) {
  std::string command = "skerry db reset " + service.name;
  const auto add = [&command](std::string_view flag, const std::string& word) {
    const bool is_plain = word.find_first_of(kShellCharacters) == std::string::npos && !word.contains(' ');
    if (!word.empty()) command.append(flag) += is_plain ? word : quoted_for_shell(word);
  };
  if (settings.project_file != "skerry.yaml") add(" ", settings.project_file);
  add(" --data ", settings.options.data);
  add(" --overlay ", variable_in(settings.inherited, kOverlayVariable));
  return command;
}

// A relative path would otherwise lead into the released folder, and to other data with each release.
void keep_data_in_place(ProcessOptions& process) {
  for (const char* name : {"SKERRY_DATA", "SKERRY_DATABASE"}) {
    const std::string value =
        process.environment.contains(name) ? process.environment[name] : process_variable(name).value_or("");
    std::string_view path = value;
    for (const std::string_view scheme : {"sqlite://", "sqlite:"}) {
      if (path.starts_with(scheme)) path.remove_prefix(scheme.size());
    }
    if (path.empty() || path.starts_with('/') || path.starts_with(':') || path.contains("://")) continue;
    process.environment[name] =
        value.substr(0, value.size() - path.size()) +
        std::filesystem::absolute(std::filesystem::path(process.working_directory) / path).string();
  }
}

void enter_folder(LaunchPlan& plan, const std::string& folder) {
  ProcessOptions& process = plan.instance.program;
  keep_data_in_place(process);
  process.working_directory = folder;
  const std::string own = program_in(folder, plan.entry);
  if (!own.empty() && !is_shell_command(plan.entry.command) && !plan.entry.sidecar) process.program = own;
}

// PATH may be the release's, or name places in its folder.
void find_command_again(LaunchPlan& plan) {
  if (plan.entry.command.empty() || plan.entry.command.front().contains('/') || plan.entry.sidecar) return;
  ProcessOptions& process = plan.instance.program;
  Environment variables = plan.instance.released_variables;
  if (!variables.contains("PATH")) variables = plan.entry.env.contains("PATH") ? plan.entry.env : this_environment();
  process.program =
      find_executable(plan.entry.command.front(), variables, process.working_directory).value_or(process.program);
}

}  // namespace

std::string releasable_program(const ServiceEntry& service) {
  if (service.command.empty()) return service.program;
  std::string word = service.command.front();
  if (is_shell_command(service.command)) {
    const std::string& line = service.command.back();
    word = line.substr(0, line.find_first_of(" \t\n"));
    if (word.find_first_of(kShellCharacters) != std::string::npos) return {};
  }
  return word.contains('/') ? word : std::string();
}

std::string program_in(const std::string& folder, const ServiceEntry& service) {
  const std::filesystem::path own = std::filesystem::path(releasable_program(service)).lexically_normal();
  const bool is_inside = own.is_relative() && !own.native().starts_with("../");
  if (!service.command.empty()) return own.empty() || own.is_absolute() ? "" : (folder / own).string();
  std::error_code ignored;
  return folder / (is_inside && std::filesystem::exists(folder / own, ignored) ? own : own.filename());
}

LaunchPlan with_version(LaunchPlan plan, const ProgramVersion& version) {
  if (version.number == 0) return plan;
  ProcessOptions& process = plan.instance.program;
  const std::string name = fmt::format("r{}", version.number);
  process.environment.try_emplace("SKERRY_SERVICE_VERSION", name);
  if (plan.traits.version.empty()) plan.traits.version = name;
  plan.instance.released_variables = version.variables;
  if (version.is_folder) enter_folder(plan, version.path);
  find_command_again(plan);
  if (version.is_folder || version.path.empty()) return plan;
  std::vector<std::string>& command = plan.entry.command;
  if (is_shell_command(command)) {
    command.back().replace(0, releasable_program(plan.entry).size(), quoted_for_shell(version.path));
  } else {
    process.program = version.path;
    if (!command.empty()) command.front() = version.path;
  }
  if (!command.empty()) plan_command(plan.entry, plan.instance);
  return plan;
}

LaunchPlan in_slot(LaunchPlan plan, std::uint32_t index) {
  if (plan.entry.slots == 0) return plan;
  Environment& variables = plan.instance.program.environment;
  plan.instance.own_directory =
      std::filesystem::absolute(std::filesystem::path(plan.instance.program.working_directory) /
                                variables["SKERRY_DATA"] / fmt::format("slot-{}", index));
  variables["SKERRY_SLOT"] = std::to_string(index);
  variables["SKERRY_SLOTS"] = std::to_string(plan.entry.slots);
  variables["SKERRY_SLOT_DATA"] = plan.instance.own_directory;
  plan.traits.metadata[discovery::kSlotKey] = discovery::SlotNumber{index, plan.entry.slots}.text();
  return plan;
}

bool registers_itself(const ServiceEntry& service) { return service.command.empty() || service.sidecar.has_value(); }

bool speaks_http1(const ServiceEntry& service) {
  if (!service.protocol.empty()) return service.protocol == "http1";
  const auto probed = discovery::parse_traits({.check = service.health_check});
  const bool is_grpc = probed && probed->check && probed->check->kind == discovery::CheckKind::kGrpc;
  return !registers_itself(service) && !is_grpc;
}

ProcessOptions launch_environment(const DevSettings& settings, const ServiceEntry& service,
                                  const Endpoints& endpoints) {
  ProcessOptions process = service_environment(settings, service, endpoints);
  if (settings.watch) process.environment.try_emplace(sql::internal::kResetVariable, reset_command(settings, service));
  if (service.command.empty()) return process;
  process.environment.try_emplace("OTEL_SERVICE_NAME", service.name);
  process.environment.try_emplace("SKERRY_GATEWAY", endpoints.gateway);
  if (service.sidecar && open_port_rule(settings, service) == OpenPort::kRefused)
    process.environment.try_emplace("SKERRY_SIDECAR_LOOPBACK_ONLY", "true");
  // Python would hold back output that goes to a pipe.
  process.environment.try_emplace("PYTHONUNBUFFERED", "1");
  // Worker processes share the id, and so their series. Deltas add up there, whereas totals would alternate.
  if (gets_resource_id(settings, service))
    process.environment.try_emplace("OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE", "delta");
  return process;
}

Result<LaunchPlan> plan_launch(const DevSettings& settings, const ServiceEntry& service, const Endpoints& endpoints) {
  const Result<std::string> folder = working_directory_of(service, settings.project_file);
  if (!folder) return fail(folder.error());
  Result<std::string> path = service.command.empty() ? find_program(service.program, settings.project_file)
                                                     : find_command(settings, service, *folder);
  if (!path) return fail(std::move(path));

  LaunchPlan plan{.instance = {.label = {}, .service = service.name, .program = {}},
                  .registers_itself = registers_itself(service),
                  .speaks_http1 = speaks_http1(service),
                  .entry = service};
  if (const std::string own = releasable_program(service); !own.empty()) {
    plan.own_program = service.command.empty() ? *path : (std::filesystem::path(*folder) / own).string();
  }
  ProcessOptions& process = plan.instance.program;
  process = launch_environment(settings, service, endpoints);
  process.program = *std::move(path);
  process.working_directory = *folder;
  // A program creates it when it needs it. A folder that the project names may be on a disk that is not mounted yet.
  if (!service.command.empty() && !service.env.contains("SKERRY_DATA"))
    plan.instance.own_directory = process.environment.at("SKERRY_DATA");
  // The shell's PORT cannot be meant for all services.
  process.withheld.emplace_back("PORT");
  plan.instance.gets_resource_id = gets_resource_id(settings, service);
  plan.instance.project_folder = std::filesystem::absolute(settings.project_file).parent_path();
  plan.instance.restart.rule = service.restart;
  plan.instance.open_port = open_port_rule(settings, service);
  plan.instance.runs_once = service.once;
  plan.instance.limits = service.limits;
  plan.instance.controllers = settings.options.controllers;
  plan.instance.exports_logs = exports_logs_to_platform(service);
  if (!service.command.empty()) plan_command(service, plan.instance);

  // The project file has validated these.
  const discovery::TraitTexts traits{service.version, service.zone,     service.weight,
                                     service.tags,    service.metadata, service.check};
  plan.traits = discovery::parse_traits(traits).value_or(plan.traits);
  // A sidecar runs the check itself, and reports the result at its admin address.
  if (service.sidecar) return plan;
  if (service.health_check.empty() && !plan.registers_itself) plan.health_check.emplace();
  if (const auto probed = discovery::parse_traits({.check = service.health_check}); probed && probed->check) {
    plan.health_check = probed->check;
  }
  return plan;
}

}  // namespace skerry::platform
