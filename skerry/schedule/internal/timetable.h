// SPDX-License-Identifier: Apache-2.0
//
// The times of a cron expression and of a zone, for the platform, which has no database for jobs.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "skerry/base/result.h"

namespace skerry::schedule::internal {

using Moment = std::chrono::sys_time<std::chrono::milliseconds>;
/// Returns the first time after the given one, which must not be before 1970; Moment::max() if there is none.
using Timetable = std::function<Moment(Moment)>;

/// Reads the zone from the system's database.
Result<Timetable> load_timetable(const std::string& expression, const std::string& zone);

/// Returns a zone's offset from UTC at a time since 1970, both in seconds.
using ZoneOffsets = std::function<std::int64_t(std::int64_t)>;
/// Reads the zone from the system's database. "Local" is the machine's own.
Result<ZoneOffsets> load_zone_offsets(const std::string& zone);

}  // namespace skerry::schedule::internal
