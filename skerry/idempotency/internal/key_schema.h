// SPDX-License-Identifier: Apache-2.0
//
// Defines the table of idempotency keys.
#pragma once

#include "skerry/sql/database.h"

namespace skerry::idempotency {

/// Creates skerry_idempotency unless it exists.
Task<> create_key_table(sql::Database& database);

}  // namespace skerry::idempotency
