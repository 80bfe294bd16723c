// SPDX-License-Identifier: Apache-2.0
//
// The answer of /debug/tasks: every live task with what it waits for, since when, who awaits it and where it was
// spawned. JSON for programs, text for people. Internal to service/.
#pragma once

#include <string>
#include <vector>

#include "skerry/async/task_info.h"

namespace skerry::internal {

/// {"total":2,"tasks":[{"id":1,"name":"main","worker":0,"state":"mutex","age_ms":812,"state_ms":800,"holder":7,
/// "spawned_by":{"function":"shop::start","file":"shop/main.cc","line":12},"awaiters":[...]}, ...]}. What a task does
/// not have is left out. `total` counts those as well that were cut off.
std::string tasks_json(const std::vector<TaskInfo>& tasks, std::size_t total);

}  // namespace skerry::internal
