// SPDX-License-Identifier: Apache-2.0
//
// The command line of the dashboard's clients:
//
//   skerry ctl status [--check]       skerry ctl search TEXT       skerry ctl changes [--limit N]
//   skerry ctl timeline [SERVICE]     skerry ctl top [SERVICE]     skerry ctl objectives
//   skerry ctl get PATH
#pragma once

#include <CLI/App.hpp>

#include <cstddef>
#include <optional>
#include <string>

#include "platform/control/dashboard_client.h"

namespace skerry::cmd {

/// Adds --data and --dashboard.
void add_dashboard_options(CLI::App& command, platform::DashboardArguments& arguments);

/// Neither copyable nor movable: the parser keeps references to this object.
class ConsoleCommands {
 public:
  /// Precondition: `app` has the subcommand `ctl`.
  explicit ConsoleCommands(CLI::App& app);
  ConsoleCommands(const ConsoleCommands&) = delete;
  ConsoleCommands& operator=(const ConsoleCommands&) = delete;

  /// Runs the parsed command and returns the exit code, or nullopt if it is none of these.
  std::optional<int> run() const;

 private:
  CLI::App* add(CLI::App& parent, const char* name, const char* what);
  CLI::App* with_period(CLI::App* command, const char* usual);
  Task<std::string> read_response() const;
  Result<std::string> text_of(const std::string& json) const;

  platform::DashboardArguments arguments_;
  /// The name of the parsed command.
  std::string command_;
  std::string word_;
  std::string since_;
  std::string from_;
  std::string to_;
  std::size_t limit_ = 100;
  bool check_ = false;
};

}  // namespace skerry::cmd
