// SPDX-License-Identifier: Apache-2.0
//
// Reads mysql://USER:PASSWORD@HOST:PORT,HOST:PORT/DATABASE?NAME=VALUE. Pure.
#pragma once

#include <vector>

#include "skerry/base/result.h"
#include "skerry/sql/pool/host.h"

namespace skerry::sql::internal::mysql {

/// Returns at least one host. Its keywords are the parameters, in lower case and without "-" and "_", and always have
/// "user", "password", "dbname" and "sslmode". If the URL names no database, it is `schema`. Fails with
/// INVALID_ARGUMENT, and never quotes what could be a password.
Result<std::vector<Host>> parse_url(std::string_view url, const std::string& schema);

}  // namespace skerry::sql::internal::mysql
