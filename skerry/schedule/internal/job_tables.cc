// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/internal/job_tables.h"

#include "skerry/schedule/runner/job_store.h"

namespace skerry::schedule::internal {

Task<> create_job_tables(sql::Database& database) { return JobStore::create_tables(database); }

}  // namespace skerry::schedule::internal
