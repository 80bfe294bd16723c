// SPDX-License-Identifier: Apache-2.0
//
// Chooses the port that a command gets in PORT.
#pragma once

#include <cstdint>

#include "skerry/base/result.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform {

struct CommandPort {
  std::uint16_t number = 0;
  /// While it is open, no `skerry dev` or sidecar gives the port to another command, even if nothing listens there yet.
  UniqueFd claim;
};

/// Returns `fixed`, or a free port if that is zero. Fails if the port is in use, because a health check would mistake
/// the other program for the command.
Result<CommandPort> choose_command_port(std::uint16_t fixed);

/// Claims the port of a command that is running already.
CommandPort keep_command_port(std::uint16_t port);

}  // namespace skerry::platform
