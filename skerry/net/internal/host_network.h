// SPDX-License-Identifier: Apache-2.0
//
// On one of several hosts (docs/operate/three-servers.md), a connection to another machine of their private network
// ends once that machine has acknowledged nothing for about six seconds. A busy program does not count, since its
// kernel answers for it.
#pragma once

#include <string_view>

namespace skerry::net {

/// For the connections that this process makes from now on. Does nothing if `own_ip` is no IP address. Thread-safe.
void watch_other_hosts(std::string_view own_ip);
bool watches_other_hosts();

}  // namespace skerry::net
