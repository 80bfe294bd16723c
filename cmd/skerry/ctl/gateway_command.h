// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl gateway`. Talks to the admin listener of one gateway.
#pragma once

#include <string>

#include "platform/control/targets.h"
#include "platform/gateway/purge_request.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

struct GatewayArguments : platform::CtlOptions {
  /// The URL of the admin listener. If empty, read from endpoints.json.
  std::string admin;
  /// Select the mechanisms to show and to switch. Empty: all.
  std::string kind;
  std::string name;
  /// Such as "off". If empty, the command changes nothing.
  std::string position;
  /// For the subcommand `purge`.
  bool is_purge = false;
  platform::gateway::PurgeRequest purge;
};

/// Runs the command and appends to `output`, which must outlive the task.
Task<> run_gateway_command(GatewayArguments arguments, std::string& output);

}  // namespace skerry::cmd
