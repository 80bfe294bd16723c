// SPDX-License-Identifier: Apache-2.0
//
// The name of a Unix domain socket in the file system. Internal to net/.
//
// Invariant: only who holds the lock on PATH.lock removes or makes PATH. A process that ends in any way lets go of it,
// so that the next one can tell what was left behind from what is in use.
#pragma once

#include <memory>

#include "skerry/base/result.h"
#include "skerry/base/unique_fd.h"
#include "skerry/net/address.h"

namespace skerry::net {

/// Who may connect: the owner and the group.
inline constexpr unsigned kSocketMode = 0660;

/// A socket bound to the address, whose file goes with the last reference to it. FAILED_PRECONDITION when somebody
/// listens there, and when the file is something else than a socket.
Result<std::shared_ptr<UniqueFd>> bind_socket_file(const Address& address);

}  // namespace skerry::net
