// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/lag_watch.h"

#include <algorithm>
#include <functional>

#include "skerry/base/clock.h"

namespace skerry::platform {
namespace {

// Those with the largest lag are examined.
constexpr std::size_t kMaxExaminedPartitions = 8;

}  // namespace

Task<std::map<std::string, skerry::kafka::Timestamp>> LagWatch::stalled_groups(const BrokerSurvey* survey) {
  const Mutex::Guard guard = co_await mutex_.lock();
  std::erase_if(trends_, [survey](const auto& entry) {
    const SurveyedGroup* group = survey->group(entry.first);
    return group == nullptr || group->lag() == 0;
  });
  std::map<std::string, skerry::kafka::Timestamp> stalled;
  for (const SurveyedGroup& group : survey->groups) {
    if (group.lag() == 0) continue;
    Trend& trend = trends_[group.name()];
    if (group.lag() < trend.lag) trend.shrank = steady_now();
    trend.lag = group.lag();
    if (trend.shrank && steady_now() - *trend.shrank < kMaxMessageWait) continue;
    const std::optional<skerry::kafka::Timestamp> since = co_await find_overdue(&group, trend);
    if (since) stalled[group.name()] = *since;
  }
  co_return stalled;
}

Task<std::optional<skerry::kafka::Timestamp>> LagWatch::find_overdue(const SurveyedGroup* group, Trend& trend) {
  std::vector<GroupPosition> behind = group->positions;
  std::erase_if(behind, [](const GroupPosition& position) { return position.lag() == 0; });
  for (const GroupPosition& position : behind) {
    const bool is_same = trend.overdue && trend.overdue->partition == position.partition;
    if (is_same && trend.overdue->offset == position.next()) co_return std::optional(trend.overdue_time);
  }
  std::ranges::sort(behind, std::greater(), &GroupPosition::lag);
  behind.resize(std::min(behind.size(), kMaxExaminedPartitions));
  const auto limit = std::chrono::floor<std::chrono::milliseconds>(system_now() - kMaxMessageWait);
  const skerry::kafka::ReadLimits one{.max_records = 1};
  for (const GroupPosition& position : behind) {
    // The lookup is cheap. The read tells a message from a transaction marker, and gives its time.
    const std::int64_t first_recent = co_await admin_.offset_at(position.partition, limit);
    if (first_recent <= position.next()) continue;
    const std::vector<skerry::kafka::Record> records =
        co_await admin_.read_range(position.partition, position.next(), first_recent, one);
    if (records.empty() || records.front().timestamp >= limit) continue;
    trend.overdue = skerry::kafka::PartitionOffset{position.partition, position.next()};
    trend.overdue_time = records.front().timestamp;
    co_return std::optional(trend.overdue_time);
  }
  co_return std::optional<skerry::kafka::Timestamp>();
}

}  // namespace skerry::platform
