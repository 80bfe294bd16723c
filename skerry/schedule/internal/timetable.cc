// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/internal/timetable.h"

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

}  // namespace skerry::schedule::internal
