// SPDX-License-Identifier: Apache-2.0
//
// Reads a child's output until the child exits. The end of the pipe does not tell that: the child's own children may
// hold the pipe open after it has exited, and it may close the pipe before.
#pragma once

#include <functional>
#include <string>

#include "platform/child/process.h"

namespace skerry::platform {

/// An error ends the reading.
using TakeLine = std::function<Result<>(const std::string&)>;

/// Passes on every line that the process has written by the time of its exit.
Task<ProcessExit> read_until_exit(Process* process, TakeLine take);

}  // namespace skerry::platform
