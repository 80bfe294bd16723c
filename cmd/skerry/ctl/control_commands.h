// SPDX-License-Identifier: Apache-2.0
//
// The commands to the supervisor of `skerry dev`, which go through the dashboard's API:
//
//   skerry ctl ps [SERVICE]       skerry ctl restart | stop | start SERVICE       skerry ctl scale SERVICE N | --reset
//   skerry ctl apply [--dry-run]  skerry ctl hosts [--forget HOST]
#pragma once

#include <optional>
#include <string>

#include "platform/control/dashboard_client.h"
#include "platform/supervisor/service_status.h"

namespace CLI {
class App;
}

namespace skerry::cmd {

/// The parser keeps references to this object, which must outlive it.
class ControlCommands {
 public:
  /// Precondition: the parser has the command `ctl`.
  explicit ControlCommands(CLI::App& app);
  ControlCommands(const ControlCommands&) = delete;
  ControlCommands& operator=(const ControlCommands&) = delete;

  /// If one of these commands was parsed, runs it and returns the exit code.
  std::optional<int> run() const;

 private:
  CLI::App* add(CLI::App& ctl, const char* name, const char* what);
  CLI::App* add_change(CLI::App& ctl, const char* name, const char* what);
  // These append to `output`, even if they fail.
  Task<> show(std::string* output) const;
  Task<> show_hosts(std::string* output) const;
  Task<> change(std::string* output) const;
  Task<> apply(std::string* output) const;

  platform::DashboardArguments arguments_;
  /// The name of the parsed command.
  std::string command_;
  std::string service_;
  std::optional<std::string> forgotten_host_;
  platform::ScaleRequest scale_;
  bool is_dry_run_ = false;
  bool no_wait_ = false;
};

}  // namespace skerry::cmd
