// SPDX-License-Identifier: Apache-2.0
//
// Converts the errors of the server and of libpq. The DETAIL field is left out, because it quotes row values.
#pragma once

#include <string_view>

#include "skerry/base/error.h"

namespace skerry::sql::internal::postgres {

/// The error in the body of an ErrorResponse, with the details "sqlstate", "constraint", "table" and "column" where
/// they apply.
Error statement_error(std::string_view body);
/// The error of a failed connection attempt. `message` is libpq's verbose message, the only source of the SQLSTATE.
Error connect_error(std::string_view message);

/// A serialization failure or a deadlock: the server has rolled back, and another attempt may succeed.
bool is_conflict(const Error& error);
/// Whether the cause may be a schema change since the statement was prepared.
bool may_be_stale_statement(const Error& error);

}  // namespace skerry::sql::internal::postgres
