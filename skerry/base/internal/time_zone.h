// SPDX-License-Identifier: Apache-2.0
//
// A time zone's offsets from UTC: a fixed one, or those of a zone of <chrono>, which reads the system's database. Times
// are seconds since 1970.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::internal {

class TimeZone {
 public:
  /// A stretch of time with one offset. `end` is not part of it.
  struct Period {
    std::int64_t begin = std::numeric_limits<std::int64_t>::min();
    std::int64_t end = std::numeric_limits<std::int64_t>::max();
    std::int64_t offset = 0;
    std::int64_t previous_offset = 0;
  };

  /// Except for "UTC" and offsets such as "+08:00", it reads tzdata.zi in TZDIR, or else in /usr/share/zoneinfo.
  static Result<TimeZone> load(std::string_view name);

  const Period& period_at(std::int64_t time) const;

 private:
  explicit TimeZone(std::int64_t offset) : periods_{{.offset = offset, .previous_offset = offset}} {}
  explicit TimeZone(const std::chrono::time_zone& zone);

  std::vector<Period> periods_;
};

}  // namespace skerry::internal
