// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl jobs`, which finds the instances in the registry and asks their admin listeners.
#pragma once

#include <cstddef>
#include <string>

#include "platform/control/targets.h"
#include "platform/operations/listing.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

struct JobsArguments : platform::CtlOptions {
  /// The name of the subcommand.
  std::string action = "list";
  /// Empty: all services that have jobs.
  std::string service;
  std::string name;
  std::size_t limit = platform::kDefaultListed;
};

/// Runs the command and appends to `output`, which must outlive the task.
Task<> run_jobs_command(JobsArguments arguments, std::string& output);

}  // namespace skerry::cmd
