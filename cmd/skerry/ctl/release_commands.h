// SPDX-License-Identifier: Apache-2.0
//
// The commands that change which programs run:
//
//   skerry ctl release SERVICE [PATH]      skerry ctl rollback SERVICE     skerry ctl releases [SERVICE]
//   skerry ctl promote SERVICE             skerry ctl upgrade              skerry ctl receive
#pragma once

#include <optional>
#include <string>

#include "platform/control/release_client.h"
#include "platform/release/fleet.h"
#include "platform/release/release_request.h"
#include "platform/release/release_settings.h"
#include "skerry/async/signals.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace skerry::cmd {

/// The parser keeps references to this object, which must outlive it.
class ReleaseCommands {
 public:
  /// Precondition: the parser has the command `ctl`.
  explicit ReleaseCommands(CLI::App& app);
  ReleaseCommands(const ReleaseCommands&) = delete;
  ReleaseCommands& operator=(const ReleaseCommands&) = delete;

  /// If one of these commands was parsed, runs it and returns the exit code.
  std::optional<int> run() const;

 private:
  CLI::App* add(CLI::App& ctl, const char* name, const char* what);
  void add_release(CLI::App& ctl);
  void add_settings(CLI::App& command);
  void add_gates(CLI::App& command);
  /// For the commands that start or end a rollout.
  void add_outcome_options(CLI::App& command);
  CLI::Option* add_ssh_options(CLI::App& command);
  /// `request` gets the source.
  Task<platform::NewVersion> new_version(platform::release::ReleaseRequest* request) const;
  Task<> change_fleet(platform::release::Fleet* fleet) const;
  // These append to `output`, even if they fail.
  Task<> change(std::string* output) const;
  Task<> change_over_ssh(SignalSet* signals, std::string* output) const;
  Task<> list(std::string* output) const;
  Task<> upgrade(std::string* output) const;
  void show_progress(const std::string& line) const;

  platform::DashboardArguments arguments_;
  /// The name of the parsed command.
  std::string command_;
  std::string service_;
  std::string program_;
  std::optional<std::string> smoke_test_;
  platform::release::SettingsFlags settings_;
  platform::release::ReleaseRequest request_;
  platform::release::RollbackRequest rollback_;
  platform::release::SshOptions ssh_;
  bool no_wait_ = false;
  /// The parsed command.
  const CLI::App* parsed_ = nullptr;
};

}  // namespace skerry::cmd
