// SPDX-License-Identifier: Apache-2.0
//
// `skerry simulate` builds a project's simulation tests and runs them for a time, or repeats one run. See
// docs/build/simulation.md.
#pragma once

#include <CLI/CLI.hpp>

#include <optional>
#include <string>

#include "platform/simulator_engine/request.h"

namespace skerry::cmd {

class SimulateCommand {
 public:
  explicit SimulateCommand(CLI::App& app);
  /// The exit code if this command was parsed: 1 if a run failed, and 2 if none could start.
  std::optional<int> run();

 private:
  Result<> complete_request();
  Result<int> simulate();

  CLI::App* command_;
  platform::simulator::Request request_;
  std::string program_;
  std::string preset_ = "debug";
  std::string time_;
  std::string tests_ = "*";
  std::string replay_;
  bool keeps_nothing_ = false;
  bool opens_dashboard_ = false;
};

}  // namespace skerry::cmd
