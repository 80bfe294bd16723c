// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl catch-up`: asks a running service which events its restored database lacks, and replays them.
#pragma once

#include <string>

#include "platform/control/targets.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

struct CatchUpArguments : platform::CtlOptions {
  std::string service;
  bool dry_run = false;
  bool dismiss = false;
  bool accept_loss = false;
};

/// Runs the command and appends to `output`, which must outlive the task.
Task<> run_catch_up_command(CatchUpArguments arguments, std::string& output);

}  // namespace skerry::cmd
