// SPDX-License-Identifier: Apache-2.0
//
// The command line of `skerry gateway`, and of a user's gateway program.
#pragma once

#include <CLI/App.hpp>

#include "platform/standalone/standalone_gateway.h"

namespace skerry::cmd {

class GatewayCommandLine {
 public:
  /// Adds the flags and subcommands. `command` must outlive this.
  explicit GatewayCommandLine(CLI::App& command, platform::gateway::Sections settings = {});
  GatewayCommandLine(const GatewayCommandLine&) = delete;
  GatewayCommandLine& operator=(const GatewayCommandLine&) = delete;

  /// Call it after parsing. Returns the exit code.
  int run() const;

 private:
  CLI::App& command_;
  platform::GatewayCommand options_;
  platform::ExplainCommand explain_;
};

}  // namespace skerry::cmd
