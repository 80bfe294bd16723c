// SPDX-License-Identifier: Apache-2.0
//
// LagWatcher polls how many records a consumer group has yet to commit. It does not join the group, so the records stay
// in their topics. A partition without a committed offset counts from its first record, and a topic that does not exist
// yet counts as empty.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "platform/project/scale_entry.h"
#include "platform/scaling/autoscaler.h"
#include "skerry/async/sync.h"
#include "skerry/kafka/admin.h"

namespace skerry::platform {

class LagWatcher {
 public:
  /// `on_activity` is called after each poll that finds lag or new records.
  LagWatcher(LagEntry entry, std::chrono::milliseconds interval, std::function<void()> on_activity)
      : entry_(std::move(entry)), interval_(interval), on_activity_(std::move(on_activity)) {}

  /// Polls until `stop` is set. Does not fail.
  Task<> run(skerry::kafka::ConnectionOptions connection, Event* stop);
  /// From the latest poll that succeeded.
  ConsumerLag lag() const { return lag_; }
  /// Why the latest poll failed, or empty.
  const std::string& error() const { return error_; }

 private:
  struct Partition {
    skerry::kafka::Watermarks range = {};
    /// The end offset at which the last offset was found to hold no record.
    std::int64_t marker_end = -1;
    /// The end offset at which that was last checked.
    std::int64_t checked_end = -1;
    bool is_delayed = false;
  };

  Task<> keep_polling();
  Task<> poll(bool refresh);
  Task<> list_partitions();
  Task<std::int64_t> lag_of(skerry::kafka::TopicPartition name, std::int64_t committed, bool is_unchanged);

  const LagEntry entry_;
  const std::chrono::milliseconds interval_;
  const std::function<void()> on_activity_;
  std::shared_ptr<skerry::kafka::Admin> admin_;
  std::map<skerry::kafka::TopicPartition, Partition> partitions_;
  bool has_all_topics_ = false;
  bool has_polled_ = false;
  ConsumerLag lag_;
  std::string error_;
};

}  // namespace skerry::platform
