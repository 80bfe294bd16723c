// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl analyze`. Asks the collector's /api/analysis, and prints its answer as a table or as JSON.
#pragma once

#include <CLI/App.hpp>

#include <map>
#include <string>

#include "platform/control/targets.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

struct AnalyzeArguments : platform::CtlOptions {
  /// The URL of the collector's query port. If empty, read from endpoints.json.
  std::string collector;
  /// The subcommand, which is also the name of the endpoint.
  std::string analysis;
  /// The endpoint's parameters. Times are as the user wrote them; empty values are not sent.
  std::map<std::string, std::string> parameters;
};

/// Adds the subcommand to `ctl` and returns it. `arguments` must outlive the parser.
CLI::App* add_analyze_command(CLI::App& ctl, AnalyzeArguments& arguments);

/// Runs the command and appends to `output`, which must outlive the task.
Task<> run_analyze_command(AnalyzeArguments arguments, std::string& output);

}  // namespace skerry::cmd
