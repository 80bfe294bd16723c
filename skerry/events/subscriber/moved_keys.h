// SPDX-License-Identifier: Apache-2.0
//
// MovedKeys keeps a key's order when added partitions move the key. It reads the group's backlog for strays: records
// that are not in the partition which their key has now. A later record of the key waits until the group has committed
// them, on whichever instance. Nothing is stored. Thread-safe.
//
// A stray's time is the latest timestamp up to it in its partition, and only later records wait for it. So two
// partitions never wait for each other's commits, whatever the producers' clocks say.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "skerry/async/channel.h"
#include "skerry/events/internal/key_placement.h"
#include "skerry/kafka/admin.h"

namespace skerry::events::internal {

class MovedKeys {
 public:
  /// The admin client must outlive this object.
  MovedKeys(kafka::Admin& admin, std::string group) : admin_(admin), group_(std::move(group)) {}

  /// True if an earlier record of the key may be unfinished in another partition. Ask again later.
  bool must_wait(const kafka::Record& record);
  /// Finds out what must_wait needs to know, until cancelled.
  Task<> run();

 private:
  struct Partition {
    std::int64_t asked = 0;    // past the last record that must_wait has seen
    std::int64_t covered = 0;  // the strays that precede the records below this offset are known
    std::int64_t scanned = 0;
    std::int64_t committed = 0;
    kafka::Timestamp latest = {};
    std::map<std::pair<std::size_t, kafka::Timestamp>, std::int64_t> strays;  // offsets by key hash and time
  };
  struct Topic {
    std::int32_t partition_count = 0;
    std::map<std::int32_t, Partition> partitions;
    bool complete = false;  // the backlog has been read with this partition count
    bool wanted = false;
    bool has_foreign_records = false;
    KeyPlacement placement = {};
    std::chrono::steady_clock::time_point settled_at = {};
  };

  static bool is_stray(const Topic& topic, const kafka::Record& record);
  static bool follows_stray(const Topic& topic, const kafka::Record& record);
  Task<> refresh(std::string name);
  Task<> scan(kafka::TopicPartition where, std::int64_t committed, std::int64_t end);

  kafka::Admin& admin_;
  const std::string group_;
  Channel<bool> wake_{1};
  std::mutex mutex_;
  std::map<std::string, Topic> topics_;
};

}  // namespace skerry::events::internal
