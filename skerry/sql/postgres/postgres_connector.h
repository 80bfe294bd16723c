// SPDX-License-Identifier: Apache-2.0
//
// The Connector for PostgreSQL. It opens postgres::Session objects.
#pragma once

#include "skerry/sql/pool/connector.h"
#include "skerry/sql/postgres/timelines.h"

namespace skerry::sql::internal::postgres {

/// Fails with INVALID_ARGUMENT for a malformed URL.
Result<std::shared_ptr<Connector>> make_connector(DatabaseOptions options, Role role,
                                                  std::shared_ptr<Timelines> timelines = std::make_shared<Timelines>());

}  // namespace skerry::sql::internal::postgres
