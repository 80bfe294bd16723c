// SPDX-License-Identifier: Apache-2.0
//
// Cancel requests. PQcancel() is of no use for them: it blocks until the peer closes, which a frozen server or a proxy
// may never do, and nothing interrupts it.
#pragma once

#include "skerry/async/task.h"

struct pg_conn;

namespace skerry::sql::internal::postgres {

/// The task asks the server to cancel the connection's current statement, and waits, without a timeout, until the
/// request has been handled. It may outlive the connection. A request that fails or is cancelled may still take effect.
Task<> send_cancel_request(pg_conn* connection);

}  // namespace skerry::sql::internal::postgres
