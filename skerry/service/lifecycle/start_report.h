// SPDX-License-Identifier: Apache-2.0
//
// What a service says while a step of its start takes long.
#pragma once

#include <functional>
#include <string>

#include "skerry/async/task.h"

namespace skerry::internal {

/// Tells the operator and the supervisor that the service is still at `step`, until it is cancelled.
Task<> keep_reporting_start(const char* step, std::function<std::string()> text);

}  // namespace skerry::internal
