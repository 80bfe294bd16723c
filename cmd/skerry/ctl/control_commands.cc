// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/control_commands.h"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <csignal>
#include <cstdio>

#include "cmd/skerry/ctl/conventions.h"
#include "cmd/skerry/ctl/project_text.h"

#include "platform/control/project_client.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/http/uri.h"

namespace skerry::cmd {
namespace {

using platform::kProjectServicesPath;
using platform::parse_project_response;

constexpr const char* kHostsPath = "/api/hosts";

void note_own_host(const platform::ProjectService& service) {
  if (service.host) print_to(stderr, "this concerns only the host {}\n", *service.host);
}

}  // namespace

ControlCommands::ControlCommands(CLI::App& app) {
  CLI::App& ctl = *app.get_subcommand("ctl");
  add(ctl, "ps", "List the services of the project with their state and its reason, worst first")
      ->add_option("SERVICE", service_, "Show this service with its instances, exits and last lines");
  add_change(ctl, "restart", "Replace the instances of a service, one at a time");
  add_change(ctl, "stop", "Stop a service until it is started again");
  add_change(ctl, "start", "Start a service that is stopped, sleeping, or waiting for a dependency");
  CLI::Option_group* size = add_change(ctl, "scale", "Set the number of instances until skerry dev ends")
                                ->add_option_group("size", "Specify a number or --reset");
  size->add_option("INSTANCES", scale_.instances, "The number of instances")->check([](const std::string& text) {
    return parse_number<std::uint32_t>(text) ? "" : "expected the total number of instances, such as 0 or 3";
  });
  size->add_flag("--reset", scale_.reset, "Return to the project file's instances or scale");
  size->require_option(1);
  add(ctl, "hosts", "List the hosts of a system that runs on several")
      ->add_option("--forget", forgotten_host_, "Remove a host that is gone for good")
      ->type_name("HOST");
  CLI::App* applying = add(ctl, "apply", "Check the project file, and apply its changed services");
  applying->add_flag("--dry-run", is_dry_run_, "Only say what would be done");
  applying->add_flag("--no-wait", no_wait_, "Do not wait until the changes have taken effect");
}

CLI::App* ControlCommands::add(CLI::App& ctl, const char* name, const char* what) {
  CLI::App* command = ctl.add_subcommand(name, what);
  add_common_options(*command, arguments_);
  command->add_option("--dashboard", arguments_.dashboard,
                      "URL of the dashboard; default: SKERRY_DASHBOARD, then endpoints.json");
  command->preparse_callback([this, name](std::size_t) { command_ = name; });
  return command;
}

CLI::App* ControlCommands::add_change(CLI::App& ctl, const char* name, const char* what) {
  CLI::App* command = add(ctl, name, what);
  command->add_option("SERVICE", service_, "A service of the project file")
      ->required()
      ->check(refuse_empty_name, "", "");
  command->add_flag("--no-wait", no_wait_, "Do not wait until the change has taken effect");
  return command;
}

Task<> ControlCommands::show_hosts(std::string* output) const {
  Result<std::string> json = co_await platform::call_dashboard(arguments_, "GET", kHostsPath).result();
  if (!json && json.error().code() == Code::kNotFound && platform::dashboard_of(arguments_, arguments_.dashboard))
    co_await Error::failed_precondition("this system has one host; several need skerry run --host-address");
  if (json && forgotten_host_) {
    const std::string path = fmt::format("{}/{}/forget", kHostsPath, http::percent_encode(*forgotten_host_));
    json = co_await platform::call_dashboard(arguments_, "POST", path, "{}");
  }
  const platform::hosts::AllHosts all =
      co_await parse_project_response<platform::hosts::AllHosts>(co_await Result<std::string>(json));
  *output = arguments_.json ? *json + "\n" : hosts_table(all.hosts);
}

Task<> ControlCommands::show(std::string* output) const {
  const std::string path =
      service_.empty() ? std::string(kProjectServicesPath) : platform::project_service_path(service_);
  const std::string json = co_await platform::call_dashboard(arguments_, "GET", path);
  if (arguments_.json) {
    *output = json + "\n";
  } else if (service_.empty()) {
    const platform::ProjectServices all = co_await parse_project_response<platform::ProjectServices>(json);
    *output = project_table(all.services);
    if (all.services.empty() || !all.services.front().host) co_return;
    const std::string hosts = co_await platform::call_dashboard(arguments_, "GET", kHostsPath);
    *output = project_table_of_hosts((co_await parse_project_response<platform::hosts::AllHosts>(hosts)).hosts);
  } else {
    const platform::ProjectService service = co_await parse_project_response<platform::ProjectService>(json);
    note_own_host(service);
    *output = project_service_text(service);
  }
}

Task<> ControlCommands::change(std::string* output) const {
  // Each search for the platform prints which one it chose. A stored token is only found by that search.
  platform::DashboardArguments target = arguments_;
  const platform::DashboardTarget found = co_await platform::dashboard_of(arguments_, arguments_.dashboard);
  if (found.token.empty()) target.dashboard = found.url;
  const std::string path = platform::project_service_path(service_);
  const std::string body = command_ == "scale" ? to_json(scale_) : "{}";
  std::string json = co_await platform::call_dashboard(target, "POST", path + "/" + command_, body);
  platform::ProjectService service = co_await parse_project_response<platform::ProjectService>(json);
  note_own_host(service);
  if (!no_wait_) service = co_await platform::await_service(target, std::move(service), &json);
  const bool has_failed = !no_wait_ && (platform::is_unsettled(service) || service.ready < service.desired);
  const std::vector<platform::ProjectService> row(1, service);
  *output = arguments_.json ? json + "\n" : has_failed ? project_service_text(service) : project_table(row);
  if (has_failed) co_await Error::unavailable("{} has not reached the requested state: {}", service_, service.reason);
}

Task<> ControlCommands::apply(std::string* output) const {
  const std::string json = co_await platform::call_dashboard(
      arguments_, is_dry_run_ ? "GET" : "POST", is_dry_run_ ? "/api/project/changes" : "/api/project/apply",
      is_dry_run_ ? "" : "{}");
  const platform::ProjectChanges found = co_await parse_project_response<platform::ProjectChanges>(json);
  for (const std::string& warning : found.warnings) print_to(stderr, "warning: {}\n", warning);
  for (const std::string& part : found.needs_restart)
    print_to(stderr, "warning: the change of {} takes effect when skerry starts again\n", part);
  if (found.changes.empty()) *output = "no service has changed\n";
  for (const platform::ServiceChange& one : found.changes)
    *output += fmt::format("{} {}\n", is_dry_run_ ? "would" : "will", one.description);
  if (arguments_.json) *output = json + "\n";
  if (is_dry_run_ || no_wait_) co_return;
  if (print_to(stdout, "{}", *output) && std::fflush(stdout) == 0) output->clear();
  const platform::ProjectServices all = co_await platform::await_services(arguments_);
  if (!arguments_.json) *output += project_table(all.services);
  if (const auto open = std::ranges::find_if(all.services, platform::is_unsettled); open != all.services.end()) {
    co_await Error::unavailable("{0} has not reached the requested state: {1}; see skerry ctl ps {0}", open->name,
                                open->reason);
  }
}

std::optional<int> ControlCommands::run() const {
  if (command_.empty()) return std::nullopt;
  std::signal(SIGPIPE, SIG_IGN);
  Runtime runtime({.workers = 1});
  std::string output;
  const Result<> outcome = runtime.run([&] {
    if (command_ == "apply") return apply(&output);
    if (command_ == "hosts") return show_hosts(&output);
    return command_ == "ps" ? show(&output) : change(&output);
  });
  return finish_ctl(command_, outcome, output);
}

}  // namespace skerry::cmd
