// SPDX-License-Identifier: Apache-2.0
//
// Lets a process serve on listening sockets that it has inherited, so that no connection is refused while it takes over
// from another. bind_listen_address() and Listener::open() use an offered socket if it has their address.
#pragma once

#include <vector>

#include "skerry/base/unique_fd.h"

namespace skerry::net {

/// Replaces the offer, and closes what is left of the previous one. The sockets must be non-blocking. A server opens
/// one listener per worker, so offer no more for an address: nobody would accept from the rest. Thread-safe.
void offer_listeners(std::vector<UniqueFd> sockets);

/// Says whether another process may serve on this one's listening sockets. While it may, Listener::stop_queueing() does
/// nothing. Thread-safe.
void set_listeners_shared(bool are_shared);

}  // namespace skerry::net
