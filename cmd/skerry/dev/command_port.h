// SPDX-License-Identifier: Apache-2.0
//
// Chooses the port that a command gets in PORT.
#pragma once

#include <cstdint>

#include "skerry/base/result.h"

namespace skerry::cmd {

/// Returns `fixed`, or a free port if that is zero. Fails if the port is in use, because a health check would mistake
/// the other program for the command.
Result<std::uint16_t> choose_command_port(std::uint16_t fixed);

}  // namespace skerry::cmd
