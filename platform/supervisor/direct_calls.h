// SPDX-License-Identifier: Apache-2.0
//
// Finds out from the kernel whether a command without a sidecar is serving a call. Nothing else knows of the calls that
// bypass the gateway. An open connection does not prove one, since callers keep idle connections, but the kernel also
// records when each side last sent data.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform {

/// What the last data on a connection says, if it carries HTTP/1.1.
enum class CallState : std::uint8_t {
  kAnswered,
  kUnanswered,
  /// Both sides sent within one tick of the kernel's clock: a quick response, or the next request right after one.
  kUnknown,
};

struct CallerConnection {
  CallState state = CallState::kAnswered;
  /// The time since either side sent data.
  std::chrono::milliseconds quiet_for{0};
  std::uint16_t caller_port = 0;
};

/// The connections that this process relays for others, by their local port. It knows which side sent last.
using RelayedCalls = std::map<std::uint16_t, CallState>;

/// The connections that callers have opened to a TCP port. Those of this process are left out, unless they are
/// `relayed`. Blocks. Fails if the kernel has no socket diagnostics.
Result<std::vector<CallerConnection>> connections_to(std::uint16_t port, const RelayedCalls& relayed);

/// Whether any machine that reaches this one can call the TCP port. Blocks, and fails like connections_to().
Result<bool> listens_on_all_addresses(std::uint16_t port);

/// Says what is wrong with such a program. It follows the program's name.
inline constexpr std::string_view kOpenPortProblem =
    "listens on all addresses, where callers get past the gateway; make it listen on the address in HOST";

struct CallRules {
  /// With HTTP/2, the last data says nothing about the calls.
  bool is_http2 = false;
  /// Browsers and other tools keep connections to a fixed port, so only certain calls count there.
  bool has_fixed_port = false;
  /// A call that is older than this has passed its deadline.
  std::chrono::milliseconds longest_call{0};
};

/// Whether stopping the program could cut a call on this connection.
bool may_carry_a_call(const CallerConnection& connection, const CallRules& rules);

/// Whether the program is certainly working on a call, which has taken longer than a health check does.
bool carries_a_call(const CallerConnection& connection, const CallRules& rules);

}  // namespace skerry::platform
