// SPDX-License-Identifier: Apache-2.0
//
// Decides which failed attempts the client retries on another member. Defined in errors.cc, next to the server's error
// messages.
#pragma once

#include <cstdint>

#include "skerry/base/error.h"

namespace skerry::etcd {

/// Whether the failure is caused by the endpoint rather than by the request.
bool is_endpoints_fault(const Error& error);
/// Whether the request certainly had no effect: it never left this process, or the member rejected it before raft.
bool was_not_executed(const Error& error);
/// The is_history_lost() error for a store that holds other data at a revision than it did before.
Error history_differs(std::int64_t revision);

}  // namespace skerry::etcd
