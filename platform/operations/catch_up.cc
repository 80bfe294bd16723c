// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/catch_up.h"

#include <algorithm>

#include "skerry/base/clock.h"

namespace skerry::platform {
namespace {

bool covers(const CatchUp& entry, const events::internal::EventGap& gap) {
  return entry.group == gap.group && entry.topic == gap.topic;
}

Task<> locate_gap(skerry::kafka::Admin& admin, events::internal::EventGap gap, std::chrono::hours inbox_retention,
                  CatchUp& entry) {
  using skerry::kafka::Timestamp;
  const skerry::kafka::TopicPartition partition{gap.topic, gap.partition};
  const Timestamp now = std::chrono::floor<std::chrono::milliseconds>(system_now());
  const auto remembered = std::min(inbox_retention, std::chrono::floor<std::chrono::hours>(now.time_since_epoch()));
  const std::int64_t usable = co_await admin.offset_at(partition, now - remembered);
  entry.lost += std::clamp(usable, gap.first_offset, gap.end_offset) - gap.first_offset;
  const auto first = co_await admin.read_range(partition, gap.first_offset, gap.first_offset + 1);
  // Without a record at that offset, only a replay from the beginning is known to cover it.
  const Timestamp since = first.empty() ? Timestamp() : std::clamp(first.front().timestamp, Timestamp(), now);
  entry.since = std::min<events::Time>(entry.since, since);
}

}  // namespace

std::vector<CatchUp> sum_up_gaps(const events::internal::EventGaps& report) {
  std::vector<CatchUp> entries;
  for (const events::internal::EventGap& gap : report.gaps) {
    if (entries.empty() || !covers(entries.back(), gap)) entries.push_back({.group = gap.group, .topic = gap.topic});
    entries.back().missing += gap.end_offset - gap.first_offset;
  }
  return entries;
}

Task<std::vector<CatchUp>> plan_catch_up(skerry::kafka::Admin& admin, events::internal::EventGaps report) {
  std::vector<CatchUp> entries = sum_up_gaps(report);
  for (CatchUp& entry : entries) {
    for (const events::internal::EventGap& gap : report.gaps) {
      if (covers(entry, gap)) co_await locate_gap(admin, gap, std::chrono::hours(report.inbox_retention_hours), entry);
    }
  }
  co_return entries;
}

}  // namespace skerry::platform
