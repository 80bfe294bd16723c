// SPDX-License-Identifier: Apache-2.0
//
// Creates the tables of this module without a scheduler, for a tool that fills them.
#pragma once

#include "skerry/sql/database.h"

namespace skerry::schedule::internal {

/// Creates skerry_job and skerry_job_history, as a service does.
Task<> create_job_tables(sql::Database& database);

}  // namespace skerry::schedule::internal
