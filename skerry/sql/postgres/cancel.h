// SPDX-License-Identifier: Apache-2.0
//
// Cancel requests. libpq 15 has only a blocking call for them, which has no timeout: against a frozen server it would
// hold a thread of the blocking pool and keep the runtime from stopping. Each request therefore has its own thread.
#pragma once

#include "skerry/async/task.h"

struct pg_conn;

namespace skerry::sql::internal::postgres {

/// Asks the server to cancel the connection's current statement, and waits until the request has been handled or has
/// failed. If the task is cancelled, the request continues without it.
Task<> send_cancel_request(pg_conn* connection);

}  // namespace skerry::sql::internal::postgres
