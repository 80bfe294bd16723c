// SPDX-License-Identifier: Apache-2.0
//
// `skerry triggers` delivers events to the HTTP endpoints of a project file's triggers.
#pragma once

#include <string>
#include <vector>

namespace skerry::cmd {

/// Returns the exit code. Call it before starting any thread.
int run_triggers_command(std::vector<std::string> arguments);

}  // namespace skerry::cmd
