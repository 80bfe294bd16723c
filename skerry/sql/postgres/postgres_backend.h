// SPDX-License-Identifier: Apache-2.0
//
// The PostgreSQL backend.
#pragma once

#include "skerry/sql/backend/backend.h"

namespace skerry::sql::internal::postgres {

/// Opens the first connection and creates the schema.
Task<std::unique_ptr<Backend>> open_primary(DatabaseOptions options);
/// Returns a read-only backend, which connects on demand.
Task<std::unique_ptr<Backend>> open_replicas(DatabaseOptions options);

}  // namespace skerry::sql::internal::postgres
