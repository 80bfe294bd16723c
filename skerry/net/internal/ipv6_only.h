// SPDX-License-Identifier: Apache-2.0
//
// A listener on [::] also takes IPv4, which leaves no room for an IPv4 listener on its port.
#pragma once

#include <cstdint>

namespace skerry::net {

/// From now on, this process's IPv6 listeners on the port take only IPv6. Thread-safe.
void leave_ipv4_free(std::uint16_t port);

}  // namespace skerry::net
