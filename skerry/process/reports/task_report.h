// SPDX-License-Identifier: Apache-2.0
//
// Formats the JSON response of /debug/tasks: each live task, what it waits for and for how long, its awaiters, and
// where it was spawned.
#pragma once

#include <string>
#include <vector>

#include "skerry/async/task_info.h"

namespace skerry::internal {

/// {"total":2,"tasks":[{"id":1,"name":"main","worker":0,"state":"mutex","age_ms":812,"state_ms":800,"holder":7,
/// "spawned_by":{"function":"shop::start","file":"shop/main.cc","line":12},"awaiters":[...]}, ...]}. Fields that do not
/// apply are omitted. `total` includes the tasks that are not listed.
std::string tasks_json(const std::vector<TaskInfo>& tasks, std::size_t total);

}  // namespace skerry::internal
