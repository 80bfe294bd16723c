// SPDX-License-Identifier: Apache-2.0
//
// Keeps the calls for a process that ended without deregistering away from the next program that gets its port.
#pragma once

#include <optional>
#include <string>

#include "platform/supervisor/supervisor_context.h"
#include "skerry/async/task.h"
#include "skerry/discovery/instance.h"

namespace skerry::platform {

/// Takes `entry` out of the registry, however long that is down; it is unset if it has expired already. Until callers
/// have had time to notice, the kernel does not choose the port of `address` for anyone. A program may still ask for
/// that port, as the successor of an instance with a fixed port does.
Task<> withdraw_dead_instance(SupervisorContext* context, std::string address,
                              std::optional<discovery::Instance> entry);

}  // namespace skerry::platform
