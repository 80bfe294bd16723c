// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/internal/layout.h"

#include <algorithm>

#include "skerry/queue/storage/envelope.h"
#include "skerry/queue/storage/partition_progress.h"

namespace skerry::queue::internal {

std::vector<NamedLane> lanes_of(const std::string& queue) {
  std::vector<NamedLane> lanes;
  for (const Lane lane : kConsumedLanes) {
    lanes.push_back({queue + std::string(lane.suffix), lane.is_delay() ? LaneRole::kDelayed : LaneRole::kDue});
  }
  lanes.push_back({queue + std::string(kDeadLane.suffix), LaneRole::kDead});
  return lanes;
}

std::string worker_group(const std::string& queue) { return queue + ".workers"; }

PartitionBacklog backlog_of(std::int64_t first, std::int64_t end, std::int64_t committed, std::string_view metadata) {
  const PartitionProgress progress(committed, metadata);
  return {.waiting = std::max<std::int64_t>(end - std::max(first, progress.next()), 0),
          .started = progress.unfinished()};
}

}  // namespace skerry::queue::internal
