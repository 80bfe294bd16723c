// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/db/db_command.h"

#include <CLI/CLI.hpp>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "cmd/skerry/server_options.h"

#include "platform/control/dashboard_client.h"
#include "platform/database/client_command.h"
#include "platform/database/reset.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

DbCommand::DbCommand(CLI::App& app) : command_(app.add_subcommand("db", "Open or reset a development database")) {
  command_->require_subcommand(1);
  system_.project_file = "skerry.yaml";
  CLI::App* opening = command_->add_subcommand("open", "Run sqlite3, psql or mysql on a service's database");
  CLI::App* resetting = command_->add_subcommand("reset", "Empty a service's database, so that it migrates again");
  for (CLI::App* one : {opening, resetting}) {
    one->add_option("SERVICE", service_, "A service of the project file")->required();
    one->add_option("FILE", system_.project_file, "The project file")->capture_default_str();
    one->add_option("--data", system_.data, "Data directory; default: .skerry next to FILE");
    one->add_option("--schema", schema_, "The schema on a server, if the program chooses its own");
    add_overlay_option(*one);
  }
  resetting->add_flag("--shared", may_be_shared_, "Reset it even if other services or programs may use it");
  resetting->add_flag("--local", is_local_, "The server behind a forwarded port is on this machine");
  resetting->add_flag("!--no-copy", keeps_copy_, "Keep no copy of the data");
}

Result<> DbCommand::reset(const platform::database::DevDatabase& database) const {
  // NOLINTBEGIN(concurrency-mt-unsafe): no threads yet
  for (const auto& [name, value] : database.variables) {
    if (name.starts_with("PG")) ::setenv(name.c_str(), value.c_str(), 1);
  }
  // It may lead to another system than that of the data directory.
  ::unsetenv("SKERRY_DASHBOARD");
  // NOLINTEND(concurrency-mt-unsafe)
  std::signal(SIGCHLD, SIG_DFL);
  std::signal(SIGPIPE, SIG_IGN);
  platform::DashboardArguments dashboard;
  dashboard.data = database.data;
  const platform::database::ResetOptions options{
      .may_be_shared = may_be_shared_,
      .is_local = is_local_,
      .keeps_copy = keeps_copy_,
      .call_dashboard =
          [&dashboard](const std::string& method, std::string path) {
            return platform::call_dashboard(dashboard, method, std::move(path), method == "POST" ? "{}" : "");
          },
      .say =
          [](const std::string& line) {
            print_to(stdout, "{}\n", line);
            std::fflush(stdout);
          }};
  Runtime runtime({.workers = 1});
  return runtime.run([&] { return platform::database::reset(database, options); });
}

Result<> DbCommand::dispatch() const {
  const Result<platform::DevSettings> settings = platform::combine_settings(
      platform::read_project_file(system_.project_file), system_, platform::this_environment());
  if (!settings) return fail(Error(Code::kInvalidArgument, settings.error().message()));
  const auto database = platform::database::find_dev_database(*settings, service_, schema_);
  if (!database) return fail(database.error());
  if (command_->got_subcommand("reset")) return reset(*database);
  const Result<platform::ProcessOptions> shell = platform::database::shell_command(*database);
  return fail(shell ? platform::replace_this_program(*shell, shell->program) : shell.error());
}

std::optional<int> DbCommand::run() const {
  if (!command_->parsed()) return std::nullopt;
  const Result<> outcome = dispatch();
  if (outcome) return 0;
  print_to(stderr, "skerry db: {}\n", outcome.error().message());
  return outcome.error().code() == Code::kInvalidArgument ? 2 : 1;
}

}  // namespace skerry::cmd
