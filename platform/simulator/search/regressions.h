// SPDX-License-Identifier: Apache-2.0
//
// The file of failing schedules that a project keeps. Each line is "Suite.case=SCHEDULE"; "#" starts a comment.
#pragma once

#include <string>
#include <vector>

#include "platform/simulator/schedule/schedule.h"

namespace skerry::platform::simulator {

/// A missing file has none.
Result<std::vector<Schedule>> read_regressions(const std::string& file, const std::string& test);
/// Does nothing if the file has the schedule.
Result<> keep_regression(const std::string& file, const std::string& test, const Schedule& schedule,
                         std::string_view comment);

}  // namespace skerry::platform::simulator
