// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl profile SERVICE`: the functions that use the most processor time or memory, now or in stored profiles.
#pragma once

#include <CLI/App.hpp>

#include <map>
#include <optional>
#include <string>

#include "platform/control/dashboard_client.h"

namespace skerry::cmd {

/// Neither copyable nor movable: the parser keeps references to this object.
class ProfileCommand {
 public:
  /// Precondition: `app` has the subcommand `ctl`.
  explicit ProfileCommand(CLI::App& app);
  ProfileCommand(const ProfileCommand&) = delete;
  ProfileCommand& operator=(const ProfileCommand&) = delete;

  /// Returns the exit code, or nullopt if another command was parsed.
  std::optional<int> run() const;

 private:
  std::string target() const;
  Result<std::string> output_for(const std::string& body) const;

  CLI::App* command_;
  platform::DashboardArguments arguments_;
  /// By the names of the API's parameters.
  std::map<std::string, std::string> parameters_;
  bool objects_ = false;
  bool compares_previous_ = false;
  std::string output_;
};

}  // namespace skerry::cmd
