// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl replay`. Uses only the Kafka protocol, so it works with the embedded broker and with any other.
#pragma once

#include <CLI/App.hpp>

#include <cstdint>
#include <functional>
#include <string>

#include "platform/control/targets.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

enum class ReplayAction : std::uint8_t { kStart, kStatus, kCancel };

struct ReplayArguments : platform::CtlOptions {
  ReplayAction action = ReplayAction::kStatus;
  std::string topic;
  std::string group;
  /// For `start`: a time in RFC 3339, or a duration before now. Neither: the beginning of the topic.
  std::string from;
  std::string since;
  /// Whether to follow the replay until it ends.
  bool wait = false;
};

/// Adds the subcommand to `ctl` and returns it. `add_options` adds the options that select the broker. `arguments` must
/// outlive the parser.
CLI::App* add_replay_command(CLI::App& ctl, ReplayArguments& arguments,
                             const std::function<void(CLI::App&)>& add_options);

/// Runs the command and appends to `output`, which must outlive the task. Prints progress to standard error.
Task<> run_replay_command(ReplayArguments arguments, std::string& output);

}  // namespace skerry::cmd
