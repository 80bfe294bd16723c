// SPDX-License-Identifier: Apache-2.0
//
// The commands that change which programs run:
//
//   skerry ctl release SERVICE [PATH]      skerry ctl rollback SERVICE     skerry ctl releases [SERVICE]
//   skerry ctl promote SERVICE             skerry ctl upgrade
#pragma once

#include <optional>
#include <string>

#include "cmd/skerry/ctl/dashboard_client.h"

#include "platform/release/release_request.h"
#include "platform/release/release_settings.h"

namespace CLI {
class App;
}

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
  // These append to `output`, even if they fail.
  Task<> release(std::string* output) const;
  Task<> follow(std::string json, std::string* output) const;
  Task<> decide(std::string* output) const;
  Task<> list(std::string* output) const;
  Task<> upgrade(std::string* output) const;
  void show_progress(const std::string& line) const;

  DashboardArguments arguments_;
  /// The name of the parsed command.
  std::string command_;
  std::string service_;
  std::string program_;
  std::optional<std::string> smoke_test_;
  platform::release::SettingsFlags settings_;
  platform::release::ReleaseRequest request_;
  platform::release::RollbackRequest rollback_;
  bool no_wait_ = false;
};

}  // namespace skerry::cmd
