// SPDX-License-Identifier: Apache-2.0
//
// A relay keeps its retry delays in memory. An operator ends them, from any process, by raising a counter in the
// database, which a relay reads only while it has such delays.
#pragma once

#include <cstdint>

#include "skerry/sql/database.h"

namespace skerry::events::internal {

Task<> create_retry_requests(sql::Database& database);
/// Returns false if the outbox belongs to a version that takes no requests.
Task<bool> request_outbox_retry(sql::Database& database);
Task<std::int64_t> count_retry_requests(sql::Database& database);

}  // namespace skerry::events::internal
