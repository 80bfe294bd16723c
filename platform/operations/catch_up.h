// SPDX-License-Identifier: Apache-2.0
//
// Turns the gaps of a restored database into the replays that fill them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "skerry/events/cloud_event.h"
#include "skerry/events/internal/event_gaps.h"
#include "skerry/events/replays.h"
#include "skerry/kafka/admin.h"

namespace skerry::platform {

struct CatchUp {
  std::string group;
  std::string topic;
  /// Counted in offsets. The lost ones are no longer in the topic, or are older than the inbox's retention.
  std::int64_t missing = 0;
  std::int64_t lost = 0;
  /// Where the replay has to begin.
  events::Time since = events::Time::max();
};

/// One entry for each group and topic, without `lost` and `since`.
std::vector<CatchUp> sum_up_gaps(const events::internal::EventGaps& report);
/// Also asks the broker for those two. The admin client must outlive the task.
Task<std::vector<CatchUp>> plan_catch_up(skerry::kafka::Admin& admin, events::internal::EventGaps report);
/// Returns when every group has begun its replay. `replays` must outlive the task.
Task<> start_catch_up(events::Replays& replays, std::vector<CatchUp> plan);

}  // namespace skerry::platform
