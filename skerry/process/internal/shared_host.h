// SPDX-License-Identifier: Apache-2.0
//
// What a process does differently on one of several hosts (docs/operate/three-servers.md).
#pragma once

#include <string_view>

#include "skerry/http/message.h"

namespace skerry::internal {

/// The address at which the other hosts reach this one. Only `skerry run --host-address` sets it.
inline constexpr const char* kHostAddressVariable = "SKERRY_HOST_ADDRESS";
/// Set on such a host if SKERRY_KAFKA names the embedded broker, which then takes no topic.
inline constexpr const char* kUnsharedBrokerVariable = "SKERRY_BROKER_IS_UNSHARED";
inline constexpr const char* kUnsharedBrokerReason =
    "each host would have its own event broker; set platform.kafka to one that all reach";

/// Whether the request comes from another machine, and asks for more than a probe or a scrape does.
inline bool is_remote_inspection(const http::Request& request) {
  if (request.path() == "/metrics" || request.path() == "/health" || request.path() == "/ready") return false;
  if (request.connection == nullptr) return true;
  const auto ip_of = [](std::string_view address) { return address.substr(0, address.rfind(':')); };
  const std::string_view peer = ip_of(request.connection->peer);
  return peer != ip_of(request.connection->local) && peer != "127.0.0.1" && peer != "[::1]";
}

}  // namespace skerry::internal
