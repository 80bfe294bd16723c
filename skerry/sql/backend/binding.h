// SPDX-License-Identifier: Apache-2.0
//
// Reduces a call to what the engines understand: SQL with positional parameters, and plain values. Pure.
#pragma once

#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/query.h"

namespace skerry::sql::internal {

/// Returns the `:name` that starts at the token, or nothing. PostgreSQL also has colons in `a::text` and `a[1:n]`.
std::string_view named_parameter_at(std::string_view sql, const Token& token);

/// Resolves the names and then the lists.
Result<> bind_call(Engine engine, Call& call);

/// Keeps a timeout such as milliseconds::max() from overflowing the clock.
std::chrono::milliseconds bounded_timeout(std::chrono::milliseconds timeout);

/// Fails for a timeout of zero, which would otherwise race with the statement.
Result<> check_time_left(CallTimeout timeout);

}  // namespace skerry::sql::internal
