// SPDX-License-Identifier: Apache-2.0
//
// Group is one consumer group of the classic protocol, as a pure state machine. The time is an argument; responses to
// waiting calls are returned as effects, identified by the call's token.
//
//   Group group("orders", options);
//   group.join(call, 1, random_id(), now, effects);
//   group.tick(group.wake_at(), effects);            // effects.joins now holds the answer to call 1
//
// A group moves from Empty to PreparingRebalance, where JoinGroup calls wait until every member has rejoined or the
// rebalance timeout expires; missing members are then removed, unless they are static. In CompletingRebalance a new
// generation has started, and SyncGroup calls wait for the leader's assignment. The group is then Stable until a member
// joins, leaves or requests a rebalance, and becomes Empty when the last member leaves.
//
// Invariants:
//  1. JoinGroup waits only in PreparingRebalance, and SyncGroup only in CompletingRebalance. Both states have a
//     deadline, so no call waits forever.
//  2. The generation never decreases, and increases with each rebalance.
//  3. wake_at() is not after the next time at which tick() has something to do.
//
// Source: Kafka protocol guide; KIP-62, KIP-134, KIP-345, KIP-394, KIP-814.
#pragma once

#include <string>
#include <string_view>

#include "platform/kafka/group/group_calls.h"
#include "platform/kafka/group/group_effects.h"
#include "platform/kafka/group/group_members.h"
#include "platform/kafka/group/pending_members.h"
#include "platform/kafka/group_options.h"

namespace skerry::platform::kafka {

class Group {
 public:
  /// The options outlive the group.
  Group(std::string id, const GroupOptions& options) : id_(std::move(id)), options_(options) {}
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;

  /// Handles JoinGroup; responds exactly once, now or later. `fresh_id` is a unique string from which a new member's id
  /// is derived. Precondition: the session timeout is within bounds.
  void join(const JoinCall& call, CallToken token, std::string_view fresh_id, GroupTime now, GroupEffects& effects);
  /// SyncGroup. Likewise.
  void sync(const SyncCall& call, CallToken token, GroupTime now, GroupEffects& effects);
  /// The caller will not receive the response. Restarts the member's session timer; otherwise the group proceeds as if
  /// the call were still pending.
  void abandon(CallToken token, GroupTime now);

  ErrorCode heartbeat(const MemberCall& call, GroupTime now);
  LeaveAnswer leave(const LeaveCall& call, GroupTime now, GroupEffects& effects);
  /// Checks whether the sender may commit offsets now, and if so restarts its session timer.
  ErrorCode check_commit(const MemberCall& sender, GroupTime now);

  /// Expires sessions, rebalances and pending ids.
  void tick(GroupTime now, GroupEffects& effects);
  /// When to call tick() next (may be early); kNever if no timeout is pending.
  GroupTime wake_at() const { return wake_at_; }

  /// Stops serving the group: fails all pending calls with `error`, and all later calls with
  /// COORDINATOR_NOT_AVAILABLE.
  void close(ErrorCode error, GroupEffects& effects);

  const std::string& id() const { return id_; }
  GroupState state() const { return state_; }
  std::int32_t generation() const { return generation_; }
  std::size_t size() const { return members_.size(); }
  /// True if the group has no members and no pending members.
  bool is_idle() const { return state_ == GroupState::kEmpty && pending_.empty(); }
  /// When the group became empty.
  GroupTime empty_since() const { return empty_since_; }
  DescribedGroup describe() const;
  ListedGroup list() const { return {id_, protocol_type_.value_or(""), state_}; }

 private:
  // A JoinGroup call and its context.
  struct Joining {
    const JoinCall& call;
    CallToken token;
    GroupTime now;
    GroupEffects& effects;
  };

  // Joining.
  ErrorCode check_join(const JoinCall& call);
  void join_unknown(const Joining& joining, std::string_view fresh_id);
  void join_known(const Joining& joining);
  void rejoin_static(const Joining& joining, GroupMember& member, std::string new_id);
  void announce(const Joining& joining, std::string id);
  void add_member(const Joining& joining, std::string id);
  void update_member(const Joining& joining, GroupMember& member);
  void wait_for_generation(const Joining& joining, GroupMember& member);
  JoinAnswer generation_for(const GroupMember& member) const;

  // Rebalances.
  void rebalance(GroupTime now, GroupEffects& effects);
  void begin_generation_if_all_joined(GroupTime now, GroupEffects& effects);
  void begin_generation(GroupTime now, GroupEffects& effects);
  void end_initial_delay(GroupTime now, GroupEffects& effects);
  void become_empty(GroupTime now);
  void assign(const SyncCall& call, GroupTime now, GroupEffects& effects);
  void remove_member(const std::string& member_id, GroupEffects& effects);
  bool remove_overdue(GroupTime now, GroupEffects& effects);
  void members_left(GroupTime now, GroupEffects& effects);

  ErrorCode check_member(std::string_view member_id, const std::optional<std::string>& instance_id);
  ErrorCode check_sync(const SyncCall& call);
  ErrorCode leave_one(const LeavingMember& leaving, bool& left, GroupEffects& effects);
  SyncAnswer assignment_of(const GroupMember& member) const;
  void answer_join(GroupMember& member, JoinAnswer answer, GroupEffects& effects);
  void answer_sync(GroupMember& member, SyncAnswer answer, GroupEffects& effects);
  void begin_session(GroupMember& member, GroupTime now);
  void wake_by(GroupTime time) { wake_at_ = std::min(wake_at_, time); }
  GroupTime next_deadline(GroupTime now) const;

  const std::string id_;
  const GroupOptions& options_;
  GroupState state_ = GroupState::kEmpty;
  std::int32_t generation_ = 0;
  std::optional<std::string> protocol_type_;
  std::optional<std::string> protocol_;  // of the current generation
  GroupMembers members_;
  PendingMembers pending_;

  GroupTime join_ends_ = kNever;  // deadline of PreparingRebalance
  GroupTime sync_ends_ = kNever;  // members that have not synced this generation by then are evicted
  // In PreparingRebalance: this is an empty group's first rebalance, which is deliberately delayed.
  bool initial_ = false;
  bool joined_during_delay_ = false;
  GroupTime initial_ends_ = kNever;  // hard deadline, regardless of further joins

  GroupTime empty_since_{};
  GroupTime wake_at_ = kNever;
};

}  // namespace skerry::platform::kafka
