// SPDX-License-Identifier: Apache-2.0
//
// GroupEffects is the output of one step of a group: responses to JoinGroup and SyncGroup calls. The caller identifies
// each call by a token. A call gets exactly one response, in the same step or a later one.
//
//   GroupEffects effects;
//   group.join(call, token, fresh_id, now, effects);
//   for (auto& [answered, answer] : effects.joins) send(answered, std::move(answer));
#pragma once

#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "platform/kafka/group/group_calls.h"

namespace skerry::platform::kafka {

/// Any monotonic clock's time; one clock for all calls.
using GroupTime = std::chrono::steady_clock::time_point;
inline constexpr GroupTime kNever = GroupTime::max();

/// Identifies a pending JoinGroup or SyncGroup call. Unique among pending calls.
using CallToken = std::uint64_t;
inline constexpr CallToken kNoCall = 0;

struct GroupEffects {
  std::vector<std::pair<CallToken, JoinAnswer>> joins;
  std::vector<std::pair<CallToken, SyncAnswer>> syncs;
};

}  // namespace skerry::platform::kafka
