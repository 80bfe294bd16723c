// SPDX-License-Identifier: Apache-2.0
//
// The work of `skerry simulate`: it builds a test program and runs it, also in gdb or with a dashboard. It is a library
// of its own, so that the `skerry` program does not link the simulator.
#pragma once

#include <string>

#include "platform/simulator_engine/request.h"

namespace skerry::platform::simulator {

struct LaunchOptions {
  /// Empty: the target system_simulation of the project in the working directory, built with `preset`.
  std::string program;
  std::string preset;
  /// A GoogleTest filter.
  std::string tests;
  Request request;
  bool opens_dashboard = false;
};

/// Returns the exit code: 1 if a test failed, and 130 after an interruption. Fails if no simulation could run.
Result<int> launch_simulation(LaunchOptions options);

}  // namespace skerry::platform::simulator
