// SPDX-License-Identifier: Apache-2.0
//
// How a work queue appears in its broker, for tools that inspect it. Does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::queue::internal {

enum class LaneRole : std::uint8_t { kDue, kDelayed, kDead };

/// A Kafka topic or a RabbitMQ queue.
struct NamedLane {
  std::string name;
  LaneRole role = LaneRole::kDue;
};

/// Returns all lanes of a queue. The dead lane is the last.
std::vector<NamedLane> lanes_of(const std::string& queue);
/// Returns the consumer group of a queue's workers on Kafka.
std::string worker_group(const std::string& queue);

/// The unfinished tasks in one Kafka partition.
struct PartitionBacklog {
  std::int64_t waiting = 0;
  std::int64_t started = 0;
};

/// Takes the partition's offset range and the workers' commit, which is -1 if there is none.
PartitionBacklog backlog_of(std::int64_t first, std::int64_t end, std::int64_t committed, std::string_view metadata);

}  // namespace skerry::queue::internal
