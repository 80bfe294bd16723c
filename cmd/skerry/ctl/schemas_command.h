// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl schemas`: shows and changes the record of event schemas in Kafka.
#pragma once

#include <CLI/App.hpp>

#include <cstdint>
#include <functional>
#include <string>

#include "platform/control/targets.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

enum class SchemasAction : std::uint8_t { kList, kPin, kForget };

struct SchemasArguments : platform::CtlOptions {
  SchemasAction action = SchemasAction::kList;
  std::string topic;
  std::string subscriber;
};

/// Like add_replay_command.
CLI::App* add_schemas_command(CLI::App& ctl, SchemasArguments& arguments,
                              const std::function<void(CLI::App&)>& add_options);

/// Runs the command and appends to `output`, which must outlive the task.
Task<> run_schemas_command(SchemasArguments arguments, std::string& output);

}  // namespace skerry::cmd
