// SPDX-License-Identifier: Apache-2.0
//
// GroupCoordinator is the coroutine interface to the broker's consumer groups. It owns the GroupTable and its mutex,
// which is held for one step and never across a suspension. JoinGroup and SyncGroup calls wait here until their group
// responds. Membership is kept only in memory: after a broker restart, members are reported as unknown and rejoin.
// Committed offsets are stored in the log.
//
//   GroupCoordinator groups({.initial_rebalance_delay = 0ms});
//   scope.go([&] { return groups.run(); });
//   JoinAnswer answer = co_await groups.join(call);     // any worker
//   groups.check_commit(sender, [&] { pending = store.begin_commit_offsets(...); });
//
// A rejection is a response with a Kafka error code; a task fails only if it is cancelled.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "platform/kafka/group/group_calls.h"
#include "platform/kafka/group/group_table.h"
#include "platform/kafka/group_options.h"
#include "skerry/async/channel.h"
#include "skerry/async/task.h"

namespace skerry::platform::kafka {

class GroupCoordinator {
 public:
  explicit GroupCoordinator(GroupOptions options);
  /// Precondition: no calls are pending. Call stop() and wait for the callers first.
  ~GroupCoordinator();
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;

  /// Expires sessions and rebalances until cancelled or stopped. Sleeps until the next deadline and wakes if an
  /// earlier one is set. Nothing times out unless this task runs. The coordinator must outlive the task. Call
  /// only once.
  Task<> run();

  /// Fails pending calls with NOT_COORDINATOR and later ones with COORDINATOR_NOT_AVAILABLE, so that clients rediscover
  /// their coordinator. Thread-safe and idempotent.
  void stop();
  bool is_stopped();

  // Member requests, callable from any worker. The first join creates the group.

  /// JoinGroup. Waits for the next generation, up to the members' rebalance timeout. On cancellation (connection lost)
  /// the call is abandoned: the member no longer counts as waiting, but stays until its session expires so that it can
  /// reconnect.
  Task<JoinAnswer> join(JoinCall call);
  /// SyncGroup. Waits until the leader has given the assignments of this generation. Cancelled: as above.
  Task<SyncAnswer> sync(SyncCall call);
  ErrorCode heartbeat(const MemberCall& call);
  LeaveAnswer leave(const LeaveCall& call);

  /// Callback that runs atomically with the decision, before another call can change a group. Must be short and must
  /// not suspend or call the coordinator. May be empty.
  using AtOnce = std::function<void()>;

  /// Checks whether the sender's OffsetCommit may be stored now; if so, restarts its session timer and calls
  /// `store`. Commits that `store` enqueues are therefore in generation order: an older generation's commit
  /// never follows a newer one's. Non-members (kNoGeneration) may commit to a group without members, and any
  /// group id is valid.
  ErrorCode check_commit(const MemberCall& sender, const AtOnce& store = nullptr);

  // Admin requests, callable from any worker. Groups that have only offsets are not tracked here: the broker adds them
  // from its log, with state Empty.

  /// Dead for a group that is not known, and after stop().
  GroupState state(std::string_view group);
  /// Like state(), with full details.
  DescribedGroup describe(std::string_view group);
  /// In order of the group id.
  std::vector<ListedGroup> list();
  /// Deletes a group and calls `forget_offsets` if it has no members, so commits from later members are enqueued after
  /// the deletion. Returns NON_EMPTY_GROUP if it has members, or GROUP_ID_NOT_FOUND if it is unknown (it may still have
  /// offsets).
  ErrorCode delete_group(std::string_view group, const AtOnce& forget_offsets = nullptr);

  /// Counts, for metrics.
  struct Counts {
    std::size_t groups = 0;
    std::size_t members = 0;
    std::size_t waiting_calls = 0;
    std::uint64_t rebalances = 0;  // generations begun
    std::uint64_t looks = 0;       // deadline checks by run(); few when idle
  };
  Counts counts();

 private:
  template <class Answer>
  class Waiting;

  // Both with the mutex held.
  void deliver(GroupEffects& effects);
  void wake_timer();
  void abandon(const std::string& group, CallToken token);

  std::mutex mutex_;
  GroupTable table_;
  bool stopped_ = false;
  CallToken last_token_ = 0;
  // Response channels of pending calls. Each has capacity one, so sending never blocks.
  std::unordered_map<CallToken, Channel<JoinAnswer>> joins_;
  std::unordered_map<CallToken, Channel<SyncAnswer>> syncs_;
  // The next scheduled wake-up of run(), which is notified if an earlier one is needed.
  GroupTime timer_ = kNever;
  std::uint64_t looks_ = 0;
  Channel<bool> timer_changed_{1};
};

}  // namespace skerry::platform::kafka
