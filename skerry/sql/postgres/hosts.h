// SPDX-License-Identifier: Apache-2.0
//
// Splits a PostgreSQL URL into its hosts. libpq could try them itself, but its asynchronous interface has no timeout
// per host and blocks while it resolves names.
#pragma once

#include <string>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/sql/pool/host.h"

namespace skerry::sql::internal::postgres {

/// Returns at least one host. Fails with INVALID_ARGUMENT, and never quotes the URL, which may hold a password.
Result<std::vector<Host>> parse_hosts(const std::string& url);

}  // namespace skerry::sql::internal::postgres
