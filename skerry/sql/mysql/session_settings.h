// SPDX-License-Identifier: Apache-2.0
//
// The parameters of a URL that make a session agree with the other programs of its database: time-zone, collation,
// sql-mode and zero-dates.
#pragma once

#include <chrono>

#include "skerry/async/task.h"
#include "skerry/sql/pool/host.h"

namespace skerry::sql::internal::mysql {

class Session;

/// Names and `||` mean what they do on the other engines, and a value that does not fit is an error. Skerry's own
/// tables rely on that.
inline constexpr const char* kFixedModes = "ANSI_QUOTES,PIPES_AS_CONCAT,STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION";

/// Fails with INVALID_ARGUMENT. The values that it lets pass are safe in SQL text. It may read a file.
Result<> check_settings(const Keywords& keywords);
/// A replica has the same data as its primary, so it needs the same settings.
Result<> inherit_settings(const Keywords& primary, Keywords& replica);
/// Precondition: the keywords are checked, and the session has its database.
Task<> apply_settings(Session& session, Keywords keywords, std::chrono::milliseconds timeout);
/// Fails if the URL names a database but no time zone, and the server's is not UTC. Other programs may use such a
/// database, and nothing shows what its times mean.
Task<> require_chosen_zone(Session& session, Keywords keywords, std::chrono::milliseconds timeout);
/// Logs one warning that names the missing parameters, if other programs get other results by the server's defaults.
Task<> warn_of_other_defaults(Session& session, Keywords keywords, std::chrono::milliseconds timeout);

}  // namespace skerry::sql::internal::mysql
