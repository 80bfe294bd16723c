// SPDX-License-Identifier: Apache-2.0
//
// The file of failing schedules that a project keeps. Each line is "Suite.case=SCHEDULE"; "#" starts a comment.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/simulator_engine/faults/schedule.h"

namespace skerry::platform::simulator {

/// By the name of the test.
using Regressions = std::map<std::string, std::vector<Schedule>>;

/// A missing file has none.
Result<Regressions> read_regressions(const std::string& file);
/// Does nothing if the file has the schedule.
Result<> keep_regression(const std::string& file, const std::string& test, const Schedule& schedule,
                         std::string_view comment);

}  // namespace skerry::platform::simulator
