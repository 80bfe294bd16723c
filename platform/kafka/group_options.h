// SPDX-License-Identifier: Apache-2.0
//
// Timeouts and limits of consumer groups, passed as ServerOptions::groups. Settings that exist in Kafka have Kafka's
// defaults.
#pragma once

#include <chrono>
#include <cstddef>

namespace skerry::platform::kafka {

/// A new member that is still waiting for its first JoinGroup response is removed after this time, because its client
/// may be gone. The value is Kafka's new member join timeout.
inline constexpr std::chrono::minutes kNewMemberJoinTimeout{5};

/// A member that offers more protocols is rejected. A consumer offers one per assignor.
inline constexpr std::size_t kMaxMemberProtocols = 64;

/// Shorter rebalance timeouts are raised to this value, so that members notice a rebalance before it ends.
inline constexpr std::chrono::milliseconds kMinRebalanceTimeout{100};

struct GroupOptions {
  /// How long the first rebalance of an empty group waits for more members (group.initial.rebalance.delay.ms). Each new
  /// member extends the wait, up to the rebalance timeout. With 0, the group starts once all known members have joined.
  std::chrono::milliseconds initial_rebalance_delay{3'000};
  /// Session timeouts outside these bounds are rejected (group.min/max.session.timeout.ms).
  std::chrono::milliseconds min_session_timeout{6'000};
  std::chrono::milliseconds max_session_timeout{1'800'000};
  /// How long a pending member id (issued but not yet used to join, KIP-394) delays a rebalance. The id stays valid for
  /// the session timeout. Kafka has no such limit, so an abandoned id stalls a Kafka group for a whole session.
  std::chrono::milliseconds max_pending_member_wait{1'000};
  /// The maximum number of members per group (group.max.size).
  std::size_t max_members = 1'000;
  /// The maximum number of pending member ids per group; one more invalidates the oldest.
  std::size_t max_pending_members = 1'000;
  /// The maximum number of groups with members. Empty groups are evicted at the limit.
  std::size_t max_groups = 10'000;
  /// The limit per group for protocol metadata and, separately, for assignments.
  std::size_t max_metadata_bytes = std::size_t{16} << 20;
};

}  // namespace skerry::platform::kafka
