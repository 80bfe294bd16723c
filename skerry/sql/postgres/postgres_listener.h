// SPDX-License-Identifier: Apache-2.0
//
// The Listener for PostgreSQL. It reads only inside next(), so unread notifications wait in the server's queue.
#pragma once

#include "skerry/sql/listener.h"
#include "skerry/sql/pool/session_pool.h"

namespace skerry::sql::internal::postgres {

/// Returns once the server has confirmed the subscriptions. The pool supplies only the current credentials.
Task<std::unique_ptr<Listener>> open_listener(std::shared_ptr<SessionPool> pool, std::vector<std::string> channels);

}  // namespace skerry::sql::internal::postgres
