// SPDX-License-Identifier: Apache-2.0
//
// The broker's file of users, with one NAME=PASSWORD per line.
#pragma once

#include <functional>
#include <string>

#include "skerry/async/task.h"
#include "skerry/kafka/properties.h"

namespace skerry::platform {

/// Blocks.
Result<skerry::kafka::Properties> read_users_file(const std::string& path);

/// Calls `apply` after each change from `applied`, until it is cancelled. A file that cannot be used is logged.
Task<> follow_users_file(std::string path, skerry::kafka::Properties applied,
                         std::function<Task<>(skerry::kafka::Properties)> apply);

}  // namespace skerry::platform
