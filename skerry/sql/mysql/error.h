// SPDX-License-Identifier: Apache-2.0
//
// Converts the server's errors. Quoted values are left out, because messages end up in logs. Pure.
#pragma once

#include <string_view>

#include "skerry/base/error.h"

namespace skerry::sql::internal::mysql {

/// Reads an error packet. The details are "mysql" for the number, "sqlstate", and "constraint" for a unique key.
Error server_error(std::string_view packet);
Error malformed_reply();

/// A deadlock or a like conflict, after which another attempt may succeed.
bool is_conflict(const Error& error);
bool says_read_only(const Error& error);
bool says_too_many_statements(const Error& error);
/// Whether the statement may work once it is prepared again.
bool may_be_stale(const Error& error);
/// The server closes the connection after this error, which says nothing about the fate of a commit.
bool ends_connection(const Error& error);

}  // namespace skerry::sql::internal::mysql
