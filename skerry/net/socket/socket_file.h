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

/// Only the owner and the group may connect.
inline constexpr unsigned kSocketMode = 0660;

/// Returns a socket bound to the address; its file is removed with the last reference. FAILED_PRECONDITION if the
/// address already has a listener or the file is not a socket.
Result<std::shared_ptr<UniqueFd>> bind_socket_file(const Address& address);

}  // namespace skerry::net
