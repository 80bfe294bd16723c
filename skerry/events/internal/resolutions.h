// SPDX-License-Identifier: Apache-2.0
//
// Resolutions writes the decisions of one redrive or discard to the dead letter topic, and follows those of others
// meanwhile. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "skerry/events/dead_letter.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/producer.h"

namespace skerry::events::internal {

class Resolutions {
 public:
  /// The clients must outlive this object.
  Resolutions(kafka::Producer& producer, kafka::Admin& admin, std::string queue, bool redrives)
      : producer_(producer), admin_(admin), queue_(std::move(queue)), redrives_(redrives) {}

  /// Notes where the topic ends. Call it before reading the letters.
  Task<> start();
  /// Reads what was written since. Fails with ABORTED if another redrive has sent one of this one's letters first, so
  /// that only one of the two goes on.
  Task<> refresh();
  bool is_resolved(const DeadLetter& letter) const;
  /// Stores results of resolution().
  Task<> write(std::vector<kafka::Record> records);

 private:
  using Position = std::pair<std::int32_t, std::int64_t>;

  Task<> read_partition(std::int32_t partition, std::int64_t& next);
  void take(std::int32_t partition, const kafka::Record& record);
  void note(Position letter, bool is_own, bool is_redrive);
  Task<> write_one(kafka::Record record);

  kafka::Producer& producer_;
  kafka::Admin& admin_;
  const std::string queue_;
  const bool redrives_;
  std::map<std::int32_t, std::int64_t> next_;   // by partition
  std::map<std::int32_t, std::int64_t> first_;  // by partition; earlier letters were resolved and deleted
  std::map<Position, std::int64_t> written_;    // this object's unread records, and the offsets of their letters
  std::set<Position> resolved_;                 // letters
  std::map<Position, bool> redriven_here_;      // by letter: whether its first redrive was this one
  std::map<std::string, std::int64_t> events_;  // the offset of an event's last resolution
  std::optional<bool> goes_on_;                 // decided by the first letter that was redriven twice
};

}  // namespace skerry::events::internal
