// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/group/group.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "skerry/base/check.h"

namespace skerry::platform::kafka {
namespace {

std::size_t metadata_bytes(const JoinCall& call) {
  std::size_t bytes = call.client_id.size() + call.client_host.size();
  for (const MemberProtocol& protocol : call.protocols) bytes += protocol.name.size() + protocol.metadata.size();
  return bytes;
}

}  // namespace

// ---- JoinGroup: admission, member ids, and whether a rebalance is needed

void Group::join(const JoinCall& call, CallToken token, std::string_view fresh_id, GroupTime now,
                 GroupEffects& effects) {
  if (const ErrorCode error = check_join(call); error != ErrorCode::kNone) {
    effects.joins.emplace_back(token, JoinAnswer::refused(error, call.member_id));
    return;
  }
  const Joining joining{call, token, now, effects};
  if (call.member_id.empty()) {
    join_unknown(joining, fresh_id);
  } else {
    join_known(joining);
  }
}

ErrorCode Group::check_join(const JoinCall& call) {
  if (state_ == GroupState::kDead) return ErrorCode::kCoordinatorNotAvailable;
  if (call.protocol_type.empty() || call.protocols.empty()) return ErrorCode::kInconsistentGroupProtocol;
  if (call.protocols.size() > kMaxMemberProtocols) return ErrorCode::kInvalidRequest;

  GroupMember* member = call.member_id.empty() && call.instance_id ? members_.find_static(*call.instance_id)
                                                                   : members_.find(call.member_id);
  // A pending id always belongs to a dynamic member.
  const bool announced = !call.instance_id && pending_.contains(call.member_id);
  if (!call.member_id.empty() && !announced) {
    if (const ErrorCode error = check_member(call.member_id, call.instance_id); error != ErrorCode::kNone) return error;
  }
  if (member == nullptr && members_.size() >= options_.max_members) return ErrorCode::kGroupMaxSizeReached;
  if (!members_.empty() && (protocol_type_ != call.protocol_type || !members_.all_support_one_of(call.protocols)))
    return ErrorCode::kInconsistentGroupProtocol;
  const std::size_t replaced = member == nullptr ? 0 : member->metadata_bytes();
  if (members_.metadata_bytes() - replaced + metadata_bytes(call) > options_.max_metadata_bytes)
    return ErrorCode::kMessageTooLarge;
  return ErrorCode::kNone;
}

void Group::join_unknown(const Joining& joining, std::string_view fresh_id) {
  const JoinCall& call = joining.call;
  std::string id = call.instance_id.value_or(call.client_id);
  id.append("-").append(fresh_id);
  if (call.instance_id) {
    if (GroupMember* member = members_.find_static(*call.instance_id)) {
      rejoin_static(joining, *member, std::move(id));
    } else {
      add_member(joining, std::move(id));
    }
  } else if (call.requires_known_member_id) {
    announce(joining, std::move(id));
  } else {
    add_member(joining, std::move(id));
  }
}

void Group::announce(const Joining& joining, std::string id) {
  const auto session = joining.call.session_timeout;
  const GroupTime wait_until = joining.now + std::min(session, options_.max_pending_member_wait);
  pending_.add(id, joining.now + session, wait_until, options_.max_pending_members);
  wake_by(wait_until);
  joining.effects.joins.emplace_back(joining.token, JoinAnswer::refused(ErrorCode::kMemberIdRequired, std::move(id)));
}

void Group::join_known(const Joining& joining) {
  const JoinCall& call = joining.call;
  if (pending_.remove(call.member_id)) {
    add_member(joining, call.member_id);
    return;
  }
  GroupMember& member = *members_.find(call.member_id);
  const bool same = member.protocols == call.protocols;
  switch (state_) {
    case GroupState::kPreparingRebalance:
      update_member(joining, member);
      wait_for_generation(joining, member);
      begin_generation_if_all_joined(joining.now, joining.effects);
      break;
    case GroupState::kCompletingRebalance:
    case GroupState::kStable:
      // An identical request means that the client missed the response. From the leader of a stable group, however, it
      // requests a rebalance: topics may have changed even though the metadata has not.
      if (same && !(state_ == GroupState::kStable && members_.is_leader(member.id))) {
        begin_session(member, joining.now);
        joining.effects.joins.emplace_back(joining.token, generation_for(member));
        break;
      }
      update_member(joining, member);
      wait_for_generation(joining, member);
      rebalance(joining.now, joining.effects);
      break;
    case GroupState::kEmpty:
    case GroupState::kDead:
      SKERRY_CHECK(false, "a group with members cannot be Empty or Dead");
  }
}

void Group::add_member(const Joining& joining, std::string id) {
  if (members_.empty()) protocol_type_ = joining.call.protocol_type;
  GroupMember fresh;
  fresh.id = std::move(id);
  fresh.instance_id = joining.call.instance_id;
  GroupMember& member = members_.add(std::move(fresh));
  update_member(joining, member);
  wait_for_generation(joining, member);
  if (state_ == GroupState::kPreparingRebalance) {
    joined_during_delay_ = true;
    begin_generation_if_all_joined(joining.now, joining.effects);
  } else {
    rebalance(joining.now, joining.effects);
  }
}

// KIP-345: a static member that joins without its member id has restarted. A client that still uses the old id is a
// duplicate with the same instance id and is fenced.
void Group::rejoin_static(const Joining& joining, GroupMember& old, std::string new_id) {
  answer_join(old, JoinAnswer::refused(ErrorCode::kFencedInstanceId, old.id), joining.effects);
  answer_sync(old, SyncAnswer::refused(ErrorCode::kFencedInstanceId), joining.effects);
  const std::string old_leader = members_.leader();
  GroupMember& member = members_.rename(std::string(old.id), std::move(new_id));
  update_member(joining, member);

  if (state_ == GroupState::kStable && members_.choose_protocol() == protocol_) {
    JoinAnswer answer = generation_for(member);
    if (joining.call.supports_skip_assignment) {
      answer.skip_assignment = members_.is_leader(member.id);
    } else {
      // A client without skip_assignment support must not learn that it is the leader: the group is stable, so its
      // assignment would never be distributed.
      answer.leader = old_leader;
      answer.members.clear();
    }
    begin_session(member, joining.now);
    joining.effects.joins.emplace_back(joining.token, std::move(answer));
    return;
  }
  wait_for_generation(joining, member);
  if (state_ == GroupState::kPreparingRebalance) {
    begin_generation_if_all_joined(joining.now, joining.effects);
  } else {
    // While a rebalance completes, the leader may be assigning to the old id.
    rebalance(joining.now, joining.effects);
  }
}

void Group::update_member(const Joining& joining, GroupMember& member) {
  const JoinCall& call = joining.call;
  member.client_id = call.client_id;
  member.client_host = call.client_host;
  member.session_timeout = call.session_timeout;
  const bool given = call.rebalance_timeout >= call.rebalance_timeout.zero();
  member.rebalance_timeout = std::max(given ? call.rebalance_timeout : call.session_timeout, kMinRebalanceTimeout);
  member.protocols = call.protocols;
}

void Group::wait_for_generation(const Joining& joining, GroupMember& member) {
  // The client retried on another connection; the new call replaces the old one.
  answer_join(member, JoinAnswer::refused(ErrorCode::kRebalanceInProgress, member.id), joining.effects);
  member.join_call = joining.token;
  member.joined = true;
  begin_session(member, joining.now);
}

JoinAnswer Group::generation_for(const GroupMember& member) const {
  JoinAnswer answer;
  answer.generation = generation_;
  answer.protocol_type = protocol_type_;
  answer.protocol = protocol_;
  answer.leader = members_.leader();
  answer.member_id = member.id;
  if (members_.is_leader(member.id)) {
    for (const auto& [id, each] : members_)
      answer.members.push_back({id, each.instance_id, std::string(each.metadata(protocol_.value_or("")))});
  }
  return answer;
}

// ---- rebalances and timeouts

void Group::rebalance(GroupTime now, GroupEffects& effects) {
  for (auto& [id, member] : members_) {
    member.must_sync = false;
    member.assignment.clear();
    if (member.sync_call == kNoCall) continue;
    answer_sync(member, SyncAnswer::refused(ErrorCode::kRebalanceInProgress), effects);
    begin_session(member, now);
  }
  sync_ends_ = kNever;
  initial_ = state_ == GroupState::kEmpty && options_.initial_rebalance_delay.count() > 0;
  state_ = GroupState::kPreparingRebalance;
  const auto limit = members_.rebalance_timeout();
  if (initial_) {
    joined_during_delay_ = false;
    join_ends_ = now + options_.initial_rebalance_delay;
    initial_ends_ = std::max(join_ends_, now + limit);
  } else {
    join_ends_ = now + limit;
  }
  wake_by(join_ends_);
  begin_generation_if_all_joined(now, effects);
}

void Group::begin_generation_if_all_joined(GroupTime now, GroupEffects& effects) {
  if (state_ != GroupState::kPreparingRebalance || initial_) return;
  const bool complete = members_.empty() || (members_.all_joined() && !pending_.worth_waiting_for(now));
  if (complete) begin_generation(now, effects);
}

void Group::end_initial_delay(GroupTime now, GroupEffects& effects) {
  if (joined_during_delay_ && now < initial_ends_) {
    joined_during_delay_ = false;
    join_ends_ = std::min(now + options_.initial_rebalance_delay, initial_ends_);
    return;
  }
  begin_generation(now, effects);
}

void Group::begin_generation(GroupTime now, GroupEffects& effects) {
  std::vector<std::string> missing;
  for (const auto& [id, member] : members_)
    if (!member.joined && !member.instance_id) missing.push_back(id);
  for (const std::string& id : missing) remove_member(id, effects);
  if (members_.empty()) {
    become_empty(now);
    return;
  }
  if (!members_.elect_leader()) {
    // Only absent static members remain: wait until they rejoin or their sessions expire.
    initial_ = false;
    join_ends_ = now + members_.rebalance_timeout();
    wake_by(join_ends_);
    return;
  }
  ++generation_;
  protocol_ = members_.choose_protocol();
  state_ = GroupState::kCompletingRebalance;
  join_ends_ = kNever;
  sync_ends_ = now + members_.rebalance_timeout();
  wake_by(sync_ends_);
  for (auto& [id, member] : members_) {
    // An absent static member stays in the group, and its session keeps running.
    if (!std::exchange(member.joined, false)) continue;
    member.is_new = false;
    member.must_sync = true;
    if (member.join_call == kNoCall) continue;
    answer_join(member, generation_for(member), effects);
    begin_session(member, now);
  }
}

void Group::become_empty(GroupTime now) {
  ++generation_;
  protocol_.reset();
  state_ = GroupState::kEmpty;
  join_ends_ = kNever;
  sync_ends_ = kNever;
  empty_since_ = now;
}

void Group::remove_member(const std::string& member_id, GroupEffects& effects) {
  GroupMember& member = *members_.find(member_id);
  answer_join(member, JoinAnswer::refused(ErrorCode::kUnknownMemberId, {}), effects);
  answer_sync(member, SyncAnswer::refused(ErrorCode::kUnknownMemberId), effects);
  members_.remove(std::string(member_id));
}

void Group::members_left(GroupTime now, GroupEffects& effects) {
  if (state_ == GroupState::kPreparingRebalance) {
    begin_generation_if_all_joined(now, effects);
  } else {
    rebalance(now, effects);
  }
}

bool Group::remove_overdue(GroupTime now, GroupEffects& effects) {
  const bool syncs_are_over = sync_ends_ <= now;
  if (syncs_are_over) sync_ends_ = kNever;
  std::vector<std::string> overdue;
  for (const auto& [id, member] : members_)
    if (member.session_ends <= now || (syncs_are_over && member.must_sync)) overdue.push_back(id);
  for (const std::string& id : overdue) remove_member(id, effects);
  return !overdue.empty();
}

void Group::tick(GroupTime now, GroupEffects& effects) {
  pending_.expire(now);
  if (remove_overdue(now, effects)) members_left(now, effects);
  if (state_ == GroupState::kPreparingRebalance) {
    if (join_ends_ > now) {
      begin_generation_if_all_joined(now, effects);
    } else if (initial_) {
      end_initial_delay(now, effects);
    } else {
      begin_generation(now, effects);
    }
  }
  wake_at_ = next_deadline(now);
}

GroupTime Group::next_deadline(GroupTime now) const {
  GroupTime next = std::min({join_ends_, sync_ends_, pending_.next_change(now)});
  for (const auto& [id, member] : members_) next = std::min(next, member.session_ends);
  return next;
}

// ---- member validation

ErrorCode Group::check_member(std::string_view member_id, const std::optional<std::string>& instance_id) {
  if (instance_id) {
    const GroupMember* member = members_.find_static(*instance_id);
    if (member == nullptr) return ErrorCode::kUnknownMemberId;
    return member->id == member_id ? ErrorCode::kNone : ErrorCode::kFencedInstanceId;
  }
  return members_.find(member_id) == nullptr ? ErrorCode::kUnknownMemberId : ErrorCode::kNone;
}

// ---- SyncGroup

ErrorCode Group::check_sync(const SyncCall& call) {
  if (state_ == GroupState::kDead) return ErrorCode::kCoordinatorNotAvailable;
  if (const ErrorCode error = check_member(call.member_id, call.instance_id); error != ErrorCode::kNone) return error;
  if (call.generation != generation_) return ErrorCode::kIllegalGeneration;
  if ((call.protocol_type && call.protocol_type != protocol_type_) || (call.protocol && call.protocol != protocol_))
    return ErrorCode::kInconsistentGroupProtocol;
  if (state_ == GroupState::kPreparingRebalance) return ErrorCode::kRebalanceInProgress;
  std::size_t bytes = 0;
  for (const MemberAssignment& each : call.assignments) bytes += each.assignment.size();
  return bytes > options_.max_metadata_bytes ? ErrorCode::kMessageTooLarge : ErrorCode::kNone;
}

void Group::sync(const SyncCall& call, CallToken token, GroupTime now, GroupEffects& effects) {
  if (const ErrorCode error = check_sync(call); error != ErrorCode::kNone) {
    effects.syncs.emplace_back(token, SyncAnswer::refused(error));
    return;
  }
  GroupMember& member = *members_.find(call.member_id);
  member.must_sync = false;
  if (state_ == GroupState::kStable) {
    begin_session(member, now);
    effects.syncs.emplace_back(token, assignment_of(member));
    return;
  }
  // The client retried on another connection; the new call replaces the old one.
  answer_sync(member, SyncAnswer::refused(ErrorCode::kRebalanceInProgress), effects);
  member.sync_call = token;
  begin_session(member, now);
  if (members_.is_leader(member.id)) assign(call, now, effects);
}

void Group::assign(const SyncCall& call, GroupTime now, GroupEffects& effects) {
  for (const MemberAssignment& each : call.assignments)
    if (GroupMember* member = members_.find(each.member_id)) member->assignment = each.assignment;
  state_ = GroupState::kStable;
  for (auto& [id, member] : members_) {
    if (member.sync_call == kNoCall) continue;
    answer_sync(member, assignment_of(member), effects);
    begin_session(member, now);
  }
}

SyncAnswer Group::assignment_of(const GroupMember& member) const {
  SyncAnswer answer;
  answer.protocol_type = protocol_type_;
  answer.protocol = protocol_;
  answer.assignment = member.assignment;
  return answer;
}

// ---- Heartbeat, OffsetCommit

ErrorCode Group::heartbeat(const MemberCall& call, GroupTime now) {
  if (state_ == GroupState::kDead) return ErrorCode::kCoordinatorNotAvailable;
  if (const ErrorCode error = check_member(call.member_id, call.instance_id); error != ErrorCode::kNone) return error;
  if (call.generation != generation_) return ErrorCode::kIllegalGeneration;
  begin_session(*members_.find(call.member_id), now);
  return state_ == GroupState::kPreparingRebalance ? ErrorCode::kRebalanceInProgress : ErrorCode::kNone;
}

ErrorCode Group::check_commit(const MemberCall& sender, GroupTime now) {
  if (state_ == GroupState::kDead) return ErrorCode::kCoordinatorNotAvailable;
  const bool outside = sender.generation < 0;
  if (outside && state_ == GroupState::kEmpty) return ErrorCode::kNone;
  if (outside && sender.member_id.empty() && !sender.instance_id) return ErrorCode::kUnknownMemberId;
  if (const ErrorCode error = check_member(sender.member_id, sender.instance_id); error != ErrorCode::kNone)
    return error;
  if (sender.generation != generation_) return ErrorCode::kIllegalGeneration;
  // In CompletingRebalance the member knows the new generation but owns no partitions yet. In PreparingRebalance it
  // still owns its partitions, and should commit before it releases them.
  if (state_ == GroupState::kCompletingRebalance) return ErrorCode::kRebalanceInProgress;
  begin_session(*members_.find(sender.member_id), now);
  return ErrorCode::kNone;
}

// ---- LeaveGroup

LeaveAnswer Group::leave(const LeaveCall& call, GroupTime now, GroupEffects& effects) {
  LeaveAnswer answer;
  if (state_ == GroupState::kDead) {
    answer.error = ErrorCode::kCoordinatorNotAvailable;
    return answer;
  }
  bool left = false;
  for (const LeavingMember& each : call.members) answer.members.push_back({each, leave_one(each, left, effects)});
  if (left) {
    members_left(now, effects);
  } else {
    begin_generation_if_all_joined(now, effects);
  }
  return answer;
}

ErrorCode Group::leave_one(const LeavingMember& leaving, bool& left, GroupEffects& effects) {
  std::string id = leaving.member_id;
  if (id.empty() && leaving.instance_id) {
    // Admin tools remove a static member by its instance id.
    if (const GroupMember* member = members_.find_static(*leaving.instance_id)) id = member->id;
  }
  if (pending_.remove(id)) return ErrorCode::kNone;
  if (const ErrorCode error = check_member(id, leaving.instance_id); error != ErrorCode::kNone) return error;
  remove_member(id, effects);
  left = true;
  return ErrorCode::kNone;
}

// ---- administration and shutdown

DescribedGroup Group::describe() const {
  DescribedGroup group;
  group.group = id_;
  group.state = state_;
  group.protocol_type = protocol_type_.value_or("");
  const bool stable = state_ == GroupState::kStable;
  if (stable) group.protocol = protocol_.value_or("");
  for (const auto& [id, member] : members_) {
    group.members.push_back({id, member.instance_id, member.client_id, member.client_host,
                             stable ? std::string(member.metadata(group.protocol)) : std::string(), member.assignment});
  }
  return group;
}

void Group::abandon(CallToken token, GroupTime now) {
  for (auto& [id, member] : members_) {
    if (member.join_call == token) {
      member.join_call = kNoCall;
    } else if (member.sync_call == token) {
      member.sync_call = kNoCall;
      member.must_sync = true;
    } else {
      continue;
    }
    begin_session(member, now);
    return;
  }
}

void Group::close(ErrorCode error, GroupEffects& effects) {
  for (auto& [id, member] : members_) {
    answer_join(member, JoinAnswer::refused(error, id), effects);
    answer_sync(member, SyncAnswer::refused(error), effects);
  }
  state_ = GroupState::kDead;
  wake_at_ = kNever;
}

// ---- waiting calls and sessions

void Group::answer_join(GroupMember& member, JoinAnswer answer, GroupEffects& effects) {
  if (member.join_call == kNoCall) return;
  effects.joins.emplace_back(std::exchange(member.join_call, kNoCall), std::move(answer));
}

void Group::answer_sync(GroupMember& member, SyncAnswer answer, GroupEffects& effects) {
  if (member.sync_call == kNoCall) return;
  effects.syncs.emplace_back(std::exchange(member.sync_call, kNoCall), std::move(answer));
}

// A client sends no heartbeats while it waits for a response; the rebalance has its own deadline.
void Group::begin_session(GroupMember& member, GroupTime now) {
  const bool waits = member.join_call != kNoCall || member.sync_call != kNoCall;
  if (!waits) {
    member.session_ends = now + member.session_timeout;
  } else {
    member.session_ends = member.is_new ? now + kNewMemberJoinTimeout : kNever;
  }
  wake_by(member.session_ends);
}

}  // namespace skerry::platform::kafka
