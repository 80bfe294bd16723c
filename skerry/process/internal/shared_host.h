// SPDX-License-Identifier: Apache-2.0
//
// What a process does differently on one of several hosts (docs/operate/three-servers.md).
#pragma once

namespace skerry::internal {

/// The address at which the other hosts reach this one. Only `skerry run --host-address` sets it.
inline constexpr const char* kHostAddressVariable = "SKERRY_HOST_ADDRESS";
/// Set on such a host if SKERRY_KAFKA names the embedded broker, which then takes no topic.
inline constexpr const char* kUnsharedBrokerVariable = "SKERRY_BROKER_IS_UNSHARED";
inline constexpr const char* kUnsharedBrokerReason =
    "each host would have its own event broker; set platform.kafka to one that all reach";

}  // namespace skerry::internal
