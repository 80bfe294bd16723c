// SPDX-License-Identifier: Apache-2.0
//
// The moments at which a job is due: a Cron in a TimeZone. Pure. Times are milliseconds since 1970, and not negative.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "skerry/base/internal/time_zone.h"
#include "skerry/schedule/calendar/cron.h"
#include "skerry/schedule/job.h"

namespace skerry::schedule::internal {

using skerry::internal::TimeZone;

class Calendar {
 public:
  Calendar(Cron cron, TimeZone zone, DaylightSaving rule)
      : cron_(cron), zone_(std::move(zone)), once_(rule == DaylightSaving::kRunOnce && !cron.matches_every_hour()) {}
  /// Reads the zone from the system's database.
  static Result<Calendar> load(const When& when, const Options& options);

  std::optional<std::int64_t> next_after(std::int64_t time) const;
  /// The latest moment in (after, until]. It does not visit the others, of which there may be millions.
  std::optional<std::int64_t> latest(std::int64_t after, std::int64_t until) const;

 private:
  Cron cron_;
  TimeZone zone_;
  bool once_;
};

}  // namespace skerry::schedule::internal
