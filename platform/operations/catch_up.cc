// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/catch_up.h"

#include <algorithm>

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::seconds kReplayStartTimeout{60};
constexpr std::chrono::milliseconds kReplayStartInterval{200};

// From then on, no new event overtakes the missing ones, so a paused group can be resumed.
Task<> await_replay_start(events::Replays& replays, CatchUp entry, std::string id) {
  for (const auto deadline = steady_now() + kReplayStartTimeout; steady_now() < deadline;) {
    const std::optional<events::ReplayProgress> replay = co_await replays.progress(entry.topic, entry.group);
    const auto is_pending = [](const auto& partition) { return partition.status == events::ReplayStatus::kPending; };
    if (replay && replay->id == id && std::ranges::none_of(replay->partitions, is_pending)) co_return;
    co_await sleep(kReplayStartInterval);
  }
  co_await Error::failed_precondition(
      "the replay of {} is requested, but {} has not begun it within {} s; see the service's log", entry.topic,
      entry.group, kReplayStartTimeout.count());
}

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

Task<> start_catch_up(events::Replays& replays, std::vector<CatchUp> plan) {
  std::vector<std::string> ids;
  for (const CatchUp& one : plan) ids.push_back(co_await replays.start(one.topic, one.group, one.since));
  for (std::size_t i = 0; i < plan.size(); ++i) co_await await_replay_start(replays, plan[i], ids[i]);
}

}  // namespace skerry::platform
