// SPDX-License-Identifier: Apache-2.0
//
// Manages the file system entry of a Unix domain socket.
//
// Invariant: only the holder of the lock on PATH.lock creates or removes PATH. The lock is released however the process
// exits, so the next process can tell a stale socket from one in use.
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
