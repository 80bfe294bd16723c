// SPDX-License-Identifier: Apache-2.0
//
// RedriveRouter chooses the partition of the retry topic for a dead letter: the one that its key has now, so that it
// reaches the instance which handles the key's other events. Serves one redrive or discard. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/events/dead_letter.h"
#include "skerry/events/internal/key_placement.h"
#include "skerry/kafka/admin.h"

namespace skerry::events::internal {

class RedriveRouter {
 public:
  /// The admin client must outlive this object.
  RedriveRouter(kafka::Admin& admin, std::string topic, std::string group, const std::vector<DeadLetter>& letters);

  /// Sets the partition of the result of discarded() for one of the letters.
  Task<kafka::Record> route(kafka::Record record);
  /// The same for redriven(). FAILED_PRECONDITION while a partition that the key has left has unfinished events of it.
  Task<kafka::Record> route_redrive(kafka::Record record);

 private:
  Task<> sample_last_partition();
  Task<> find_unfinished(std::int32_t partition);

  kafka::Admin& admin_;
  const std::string topic_;
  const std::string group_;
  std::map<std::string, std::map<std::int32_t, std::int64_t>> last_letters_;  // offsets by key and partition
  std::optional<std::int32_t> partitions_;                                    // 0 if the topic is gone
  bool sampled_ = false;
  KeyPlacement placement_;
  std::map<std::int32_t, std::set<std::string>> unfinished_keys_;  // by partition
};

}  // namespace skerry::events::internal
