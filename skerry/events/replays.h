// SPDX-License-Identifier: Apache-2.0
//
// Replays makes one consumer group read a topic again from a point in time, while its instances keep running. Other
// groups and the topic are not affected. SubscribeOptions::on_replay decides what happens to the events that the group
// has handled before. New events of a partition wait until its replay has reached them. See docs/build/events.md.
//
//   Replays replays(producer, admin);
//   co_await replays.start("shop.orders", "reports", system_now() - std::chrono::hours(2));
//   std::optional<ReplayProgress> progress = co_await replays.progress("shop.orders", "reports");
//
// The request travels through the group's retry topic. The progress is stored with the group's committed offsets, so a
// replay survives restarts and rebalances, and can be watched with nothing but access to Kafka.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/events/cloud_event.h"

namespace skerry::kafka {
class Admin;
class Producer;
}  // namespace skerry::kafka

namespace skerry::events {

enum class ReplayStatus : std::uint8_t {
  kPending,  ///< No instance has taken up the request yet.
  kRunning,
  kDone,
  kCancelled,
};

/// Returns "pending", "running", "done" or "cancelled".
std::string_view replay_status_name(ReplayStatus status);

struct PartitionReplay {
  std::int32_t partition = 0;
  ReplayStatus status = ReplayStatus::kPending;
  /// The replay covers the offsets [from, until), and has finished those below `position`. All 0 while it is pending.
  std::int64_t from = 0;
  std::int64_t position = 0;
  std::int64_t until = 0;
};

/// The latest replay of a topic for a group.
struct ReplayProgress {
  std::string id;
  std::string topic;
  std::string group;
  /// The point in time from which the topic is replayed.
  Time since = {};
  Time requested_at = {};
  ReplayStatus status = ReplayStatus::kPending;
  /// False if the subscription skips the events that it has handled (OnReplay::kSkipHandled), and while pending.
  bool handles_again = false;
  /// Counted in offsets, over the partitions that are no longer pending.
  std::int64_t done = 0;
  std::int64_t total = 0;
  std::vector<PartitionReplay> partitions = {};
  /// True if the replay can have no effect: the subscription skips what it has handled, and has no inbox to tell.
  bool skips_everything = false;
};

/// Thread-safe. The producer and the admin client must outlive this object. All calls can fail like those of
/// kafka::Admin.
class Replays {
 public:
  Replays(kafka::Producer& producer, kafka::Admin& admin) : producer_(producer), admin_(admin) {}
  Replays(const Replays&) = delete;
  Replays& operator=(const Replays&) = delete;

  /// Requests a replay of the records with timestamps from `since` on, and returns its id. It replaces a replay that is
  /// under way. Errors: NOT_FOUND for an unknown topic, or if the group has committed no offset in it; INVALID_ARGUMENT
  /// for a time in the future; FAILED_PRECONDITION if the retry topic has more partitions than the topic.
  Task<std::string> start(std::string topic, std::string group, Time since);
  /// Asks the group to return to where it was before the replay. FAILED_PRECONDITION if none is pending or running.
  Task<> cancel(std::string topic, std::string group);

  /// Returns nullopt if the group has never replayed the topic. Errors: NOT_FOUND for an unknown topic.
  Task<std::optional<ReplayProgress>> progress(std::string topic, std::string group);
  /// Returns the latest replay of every topic and group, including finished ones, sorted by group and topic.
  Task<std::vector<ReplayProgress>> list();

 private:
  kafka::Producer& producer_;
  kafka::Admin& admin_;
};

}  // namespace skerry::events
