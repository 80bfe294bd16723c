// SPDX-License-Identifier: Apache-2.0
//
// The SQLite backend. Reads run concurrently and writes one at a time (WAL, synchronous=FULL). Statements run on the
// blocking pool, unless their previous run was faster than a round trip to that pool.
#pragma once

#include "skerry/sql/backend/backend.h"

namespace skerry::sql::internal {

/// Opens the file that `options.url` names.
Task<std::unique_ptr<Backend>> open_sqlite(DatabaseOptions options);

}  // namespace skerry::sql::internal
