// SPDX-License-Identifier: Apache-2.0
//
// Loopback ports for the servers that tests start.
#pragma once

#include <cstdint>

#include "skerry/base/unique_fd.h"

namespace skerry::conformance {

/// Returns an unused port. No other test program gets it until this process exits, so a server can restart on it.
std::uint16_t free_port();

/// Returns a blocking socket that listens on the port, or an empty descriptor if the port is in use.
UniqueFd listen_on_loopback(std::uint16_t port);

/// Returns a blocking socket that is connected to the port, or an empty descriptor.
UniqueFd connect_to_loopback(std::uint16_t port);

inline bool accepts_connections(std::uint16_t port) { return static_cast<bool>(connect_to_loopback(port)); }

}  // namespace skerry::conformance
