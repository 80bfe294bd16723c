// SPDX-License-Identifier: Apache-2.0
//
// A cron expression or an interval, as a set of readings of a wall clock. It knows nothing of time zones, so each of
// its days has 24 hours. Times are seconds since that clock read 1970.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::schedule::internal {

class Cron {
 public:
  /// The syntax is in docs/build/jobs.md. Refuses an expression that matches no date.
  static Result<Cron> parse(std::string_view text);

  /// The first match that is not before `time`.
  std::optional<std::int64_t> first_from(std::int64_t time) const;
  bool matches_every_hour() const;

 private:
  Cron() = default;
  static Result<Cron> parse_shorthand(std::string_view text);
  bool matches_day(std::chrono::sys_days day) const;

  /// If not zero, its multiples match, and the fields are unused.
  std::int64_t interval_ = 0;
  // One bit per value. Day 0 is the last of the month. Weekday d in the month's week w is the bit 8 * w + d, where week
  // 0 is every week.
  std::uint64_t seconds_ = 0, minutes_ = 0, hours_ = 0, days_ = 0, months_ = 0, weekdays_ = 0;
  bool day_or_weekday_ = false;
};

}  // namespace skerry::schedule::internal
