// SPDX-License-Identifier: Apache-2.0
//
// Defines the tables of this module, for the scheduler and for a tool that fills them.
#pragma once

#include "skerry/sql/database.h"

namespace skerry::schedule::internal {

/// Creates skerry_job and skerry_job_history unless they exist.
Task<> create_job_tables(sql::Database& database);

}  // namespace skerry::schedule::internal
