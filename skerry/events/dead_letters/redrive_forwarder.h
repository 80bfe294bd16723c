// SPDX-License-Identifier: Apache-2.0
//
// RedriveForwarder sends a record of a group's retry topic after its key, if added partitions have moved the key since
// the record was written. For keys that have not moved, it asks Kafka once per assignment. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "skerry/async/sync.h"
#include "skerry/events/dead_letters/redrive_router.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/producer.h"

namespace skerry::events::internal {

class RedriveForwarder {
 public:
  /// The clients must outlive this object.
  RedriveForwarder(kafka::Producer& producer, kafka::Admin& admin, std::string group)
      : producer_(producer), admin_(admin), group_(std::move(group)) {}

  void note_assignment() { outdated_ = true; }
  /// Takes a result of restore_original() and its partition in the retry topic. Returns false if it stays there.
  /// FAILED_PRECONDITION if its key has moved and it cannot follow.
  Task<bool> forward(kafka::Record original, std::int32_t partition);
  /// True if the record's key belongs to another partition under the present assignment.
  Task<bool> looks_moved(kafka::Record record);

 private:
  Task<> grow_retry_topic(std::string topic);
  void forget_if_outdated();
  Task<bool> send_if_moved(kafka::Record record, std::int32_t partition);

  kafka::Producer& producer_;
  kafka::Admin& admin_;
  const std::string group_;
  std::atomic<bool> outdated_ = false;
  Mutex mutex_;
  std::map<std::string, RedriveRouter> routers_;  // by topic
  std::set<std::string> grown_topics_;
};

}  // namespace skerry::events::internal
