// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/internal/timetable.h"

#include <ctime>
#include <utility>

#include "skerry/schedule/calendar/calendar.h"

namespace skerry::schedule::internal {

Result<Timetable> load_timetable(const std::string& expression, const std::string& zone) {
  Result<Calendar> loaded = Calendar::load(expression, {.zone = zone});
  if (!loaded) return fail(std::move(loaded));
  return Timetable([calendar = *std::move(loaded)](Moment after) {
    const std::optional<std::int64_t> next = calendar.next_after(after.time_since_epoch().count());
    return next ? Moment(std::chrono::milliseconds(*next)) : Moment::max();
  });
}

Result<ZoneOffsets> load_zone_offsets(const std::string& zone) {
  if (zone == "Local") {
    return ZoneOffsets([](std::time_t time) -> std::int64_t {
      std::tm local{};
      return ::localtime_r(&time, &local) != nullptr ? local.tm_gmtoff : 0;
    });
  }
  Result<TimeZone> loaded = TimeZone::load(zone);
  if (!loaded) return fail(std::move(loaded));
  return ZoneOffsets([rules = *std::move(loaded)](std::int64_t time) { return rules.period_at(time).offset; });
}

}  // namespace skerry::schedule::internal
