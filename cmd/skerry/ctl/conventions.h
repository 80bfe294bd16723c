// SPDX-License-Identifier: Apache-2.0
//
// The options and the exit codes that all commands of `skerry ctl` have in common.
#pragma once

#include <CLI/App.hpp>

#include <string>
#include <string_view>

#include "platform/control/targets.h"

namespace skerry::cmd {

void add_data_option(CLI::App& command, platform::CtlOptions& options);
/// Adds --data and --json.
void add_common_options(CLI::App& command, platform::CtlOptions& options);

/// A check for an option. An empty name would address a list, for example because of an unset shell variable.
inline std::string refuse_empty_name(const std::string& name) { return name.empty() ? "must not be empty" : ""; }

/// Prints the output and the error, if any. Returns the exit code: 0, 1 for a failure, or 2 for invalid arguments.
int finish_ctl(std::string_view command, const Result<>& outcome, const std::string& output);

}  // namespace skerry::cmd
