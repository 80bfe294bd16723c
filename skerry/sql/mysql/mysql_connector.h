// SPDX-License-Identifier: Apache-2.0
//
// The Connector for MySQL and MariaDB. It opens mysql::Session objects.
#pragma once

#include "skerry/sql/pool/connector.h"

namespace skerry::sql::internal::mysql {

/// Fails for a malformed URL or unusable certificates.
Task<std::shared_ptr<Connector>> make_connector(DatabaseOptions options, Role role);

}  // namespace skerry::sql::internal::mysql
