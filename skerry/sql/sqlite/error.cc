// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/error.h"

#include <sqlite3.h>

#include <cerrno>
#include <system_error>

namespace skerry::sql::internal {
namespace {

Code code_of_constraint(int extended) {
  switch (extended) {
    case SQLITE_CONSTRAINT_UNIQUE:
    case SQLITE_CONSTRAINT_PRIMARYKEY:
    case SQLITE_CONSTRAINT_ROWID:
      return Code::kAlreadyExists;
    case SQLITE_CONSTRAINT_DATATYPE:
      return Code::kInternal;
    default:
      return Code::kFailedPrecondition;
  }
}

// A file error is never the fault of the service's client, so codes that would blame the client become INTERNAL.
Code code_of_file_error(int system_errno) {
  if (system_errno == 0) return Code::kInternal;
  const Code code = system_error(system_errno, "").code();
  const bool keep = code == Code::kResourceExhausted || code == Code::kUnavailable || code == Code::kDeadlineExceeded ||
                    code == Code::kDataLoss;
  return keep ? code : Code::kInternal;
}

Code code_of(sqlite3* connection, int extended) {
  const int system_errno = connection != nullptr ? sqlite3_system_errno(connection) : 0;
  switch (extended & 0xff) {
    case SQLITE_CONSTRAINT:
      return code_of_constraint(extended);
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return Code::kUnavailable;
    case SQLITE_FULL:
    case SQLITE_NOMEM:
    case SQLITE_TOOBIG:
      return Code::kResourceExhausted;
    case SQLITE_INTERRUPT:
      return Code::kDeadlineExceeded;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return Code::kDataLoss;
    case SQLITE_CANTOPEN:
      return system_errno == ENOENT ? Code::kNotFound : code_of_file_error(system_errno);
    case SQLITE_IOERR:
      return code_of_file_error(system_errno);
    default:
      return Code::kInternal;
  }
}

std::string_view name_of(int extended) {
  switch (extended) {
    case SQLITE_CONSTRAINT_UNIQUE:
      return "SQLITE_CONSTRAINT_UNIQUE";
    case SQLITE_CONSTRAINT_PRIMARYKEY:
      return "SQLITE_CONSTRAINT_PRIMARYKEY";
    case SQLITE_CONSTRAINT_FOREIGNKEY:
      return "SQLITE_CONSTRAINT_FOREIGNKEY";
    case SQLITE_CONSTRAINT_CHECK:
      return "SQLITE_CONSTRAINT_CHECK";
    case SQLITE_CONSTRAINT_NOTNULL:
      return "SQLITE_CONSTRAINT_NOTNULL";
    case SQLITE_CONSTRAINT_TRIGGER:
      return "SQLITE_CONSTRAINT_TRIGGER";
    default:
      return sqlite3_errstr(extended);
  }
}

}  // namespace

Error sqlite_error(sqlite3* connection, int code, std::string_view what) {
  std::string message = connection != nullptr ? sqlite3_errmsg(connection) : sqlite3_errstr(code);
  // SQLite implements ON DELETE RESTRICT with a trigger.
  if (code == SQLITE_CONSTRAINT_TRIGGER && message == "FOREIGN KEY constraint failed")
    code = SQLITE_CONSTRAINT_FOREIGNKEY;
  // SQLite has one text for some thirty kinds of I/O error.
  if (const int primary = code & 0xff;
      connection != nullptr && (primary == SQLITE_IOERR || primary == SQLITE_CANTOPEN)) {
    const int number = sqlite3_system_errno(connection);
    message +=
        fmt::format(" (extended code {}{})", code, number != 0 ? ": " + std::generic_category().message(number) : "");
  }
  return Error(code_of(connection, code), fmt::format("{}: {}", what, message))
      .with_detail("sqlite", std::string(name_of(code)));
}

Error needs_postgres(std::string_view feature, std::string_view product) {
  return Error::unimplemented("{} has no {}; use a postgres:// URL or check engine() first", product, feature)
      .as_server_fault();
}

}  // namespace skerry::sql::internal
