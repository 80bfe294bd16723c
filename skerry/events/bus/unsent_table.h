// SPDX-License-Identifier: Apache-2.0
//
// The table in which DeadLetterWriter keeps the letters that Kafka rejects.
#pragma once

#include "skerry/sql/database.h"

namespace skerry::events::internal {

Task<> create_unsent_table(sql::Database& database);

}  // namespace skerry::events::internal
