// SPDX-License-Identifier: Apache-2.0
//
// Decides what follows a failed attempt: whether the request is sent again, when and where. Does no I/O.
#pragma once

#include <cstdint>
#include <optional>

#include "skerry/net/address.h"
#include "skerry/redis/reply.h"
#include "skerry/redis/routing/deployment.h"

namespace skerry::redis::internal {

/// How many redirections in a row are followed before the client pauses and reloads the slot map.
inline constexpr std::uint32_t kMaxPromptRedirections = 4;

/// Whether the connection failed after the commands may have reached the server.
inline bool may_have_run(const Error& error) { return error.detail("outcome") == "unknown"; }

struct FailedAttempt {
  Deployment deployment = Deployment::kStandalone;
  /// Starts at 1.
  std::uint32_t number = 1;
  /// Whether the commands may run twice.
  bool is_repeatable = false;
  /// Whether the slot map of a cluster would send the request to the same server again.
  bool is_still_mapped = false;
};

/// kLater means after a pause and a refresh of the topology.
enum class Repeat : std::uint8_t { kNever, kNow, kLater };
/// What the client does for later calls, even if this one gives up.
enum class Repair : std::uint8_t { kNone, kReconnect, kRefresh, kAskOtherNodes };

struct Remedy {
  Repeat repeat = Repeat::kNever;
  Repair repair = Repair::kNone;
  /// Where a redirection leads, and whether ASKING goes first.
  std::optional<net::HostPort> target = {};
  bool asking = false;
  friend bool operator==(const Remedy&, const Remedy&) = default;
};

/// For an attempt that got no reply.
Remedy remedy_for_failure(FailedAttempt attempt, const Error& error);
/// For an error reply.
Remedy remedy_for_refusal(FailedAttempt attempt, const Reply& refusal, const net::HostPort& sender);

}  // namespace skerry::redis::internal
