// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl group`: pauses, resumes and deletes a consumer group. Uses only the Kafka protocol.
#pragma once

#include <CLI/App.hpp>

#include <functional>
#include <string>

#include "platform/control/targets.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

struct GroupArguments : platform::CtlOptions {
  std::string group;
  bool pause = false;
  bool remove = false;
  bool no_wait = false;
};

/// `add_options` adds the options that select the broker. `arguments` must outlive the parser.
CLI::App* add_group_command(CLI::App& ctl, GroupArguments& arguments,
                            const std::function<void(CLI::App&)>& add_options);

/// Runs the command and appends to `output`, which must outlive the task.
Task<> run_group_command(GroupArguments arguments, std::string& output);

}  // namespace skerry::cmd
