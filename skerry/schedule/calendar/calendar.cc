// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/calendar/calendar.h"

#include <algorithm>
#include <numeric>

namespace skerry::schedule::internal {

Result<Calendar> Calendar::load(const When& when, const Options& options) {
  Result<Cron> cron = Cron::parse(when.text());
  if (!cron) return fail(std::move(cron).error().annotate(fmt::format("\"{}\"", when.text())));
  Result<TimeZone> zone = TimeZone::load(options.zone);
  if (!zone) return fail(std::move(zone));
  return Calendar(*cron, *std::move(zone), options.daylight_saving);
}

// Searches one period of the zone at a time, so no local time is ever ambiguous.
std::optional<std::int64_t> Calendar::next_after(std::int64_t time) const {
  for (std::int64_t from = time / 1000 + 1;;) {
    const TimeZone::Period& period = zone_.period_at(from);
    std::int64_t local = from + period.offset;
    if (once_ && period.previous_offset != period.offset) {
      // Continues from where the wall clock stood at the change: before the skipped times, or after the repeated ones.
      const std::int64_t reached = period.begin + period.previous_offset;
      local = from == period.begin ? reached : std::max(local, reached);
    }
    const std::optional<std::int64_t> match = cron_.first_from(local);
    if (!match) return std::nullopt;
    const std::int64_t due = std::max(from, *match - period.offset);
    if (due < period.end) return due * 1000;
    from = period.end;
  }
}

std::optional<std::int64_t> Calendar::latest(std::int64_t after, std::int64_t until) const {
  std::optional<std::int64_t> found;
  while (after < until) {
    const std::int64_t middle = std::midpoint(after, until);
    if (const auto next = next_after(middle); next && *next <= until) {
      found = next;
      after = *next;
    } else {
      until = middle;
    }
  }
  return found;
}

}  // namespace skerry::schedule::internal
