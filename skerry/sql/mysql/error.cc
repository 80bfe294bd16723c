// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/error.h"

#include <algorithm>
#include <array>

#include "skerry/sql/mysql/wire.h"

namespace skerry::sql::internal::mysql {
namespace {

struct KnownError {
  std::uint64_t number;
  Code code;
  std::string_view advice = {};
};

constexpr std::string_view kTooManyConnections = "; lower PostgresOptions::max_connections or raise the server's limit";

// The errors whose SQLSTATE says too little.
constexpr auto kKnownErrors = std::to_array<KnownError>({
    {1020, Code::kAborted},            // the row has changed since it was read
    {1021, Code::kResourceExhausted},  // full disk
    {1040, Code::kResourceExhausted, kTooManyConnections},
    {1044, Code::kUnauthenticated, "; grant the user access to it"},
    {1045, Code::kUnauthenticated, "; check the user and password in the URL"},
    {1046, Code::kInternal, "; name one in the URL or in DatabaseOptions::schema"},
    {1049, Code::kNotFound, "; create it or correct the URL"},
    {1052, Code::kInternal},  // ambiguous column
    {1062, Code::kAlreadyExists},
    {1114, Code::kResourceExhausted},  // full table
    {1129, Code::kUnavailable},        // blocked host
    {1130, Code::kUnauthenticated},    // no account for this host
    {1203, Code::kResourceExhausted, kTooManyConnections},
    {1205, Code::kUnavailable},                                    // lock wait timeout
    {1226, Code::kResourceExhausted},                              // a limit of the account
    {1265, Code::kInvalidArgument},                                // truncated data
    {1300, Code::kInvalidArgument},                                // invalid UTF-8
    {1317, Code::kDeadlineExceeded},                               // KILL QUERY
    {1364, Code::kFailedPrecondition},                             // no default value
    {1366, Code::kInvalidArgument},                                // incorrect value
    {1390, Code::kResourceExhausted},                              // too many parameters
    {1406, Code::kInvalidArgument},                                // too long for its column
    {1411, Code::kInvalidArgument},                                // incorrect value
    {1412, Code::kAborted},                                        // the table is newer than the snapshot
    {1461, Code::kResourceExhausted, "; raise it on the server"},  // prepared statements
    {1525, Code::kInvalidArgument},                                // incorrect value
    {1586, Code::kAlreadyExists},
    {1615, Code::kAborted},             // the statement must be prepared again
    {1644, Code::kFailedPrecondition},  // SIGNAL
    {1820, Code::kUnauthenticated},     // expired password
    {1862, Code::kUnauthenticated},     // expired password
    {1969, Code::kDeadlineExceeded},    // max_statement_time
    {3024, Code::kDeadlineExceeded},    // max_execution_time
    {3032, Code::kUnavailable},         // offline_mode
    {3058, Code::kAborted},             // deadlock of named locks
    {3118, Code::kUnauthenticated},     // locked account
    {3159, Code::kUnauthenticated, "; remove ssl-mode=disabled"},
    {3572, Code::kUnavailable},         // NOWAIT
    {3675, Code::kResourceExhausted},   // full disk
    {3819, Code::kFailedPrecondition},  // CHECK
    {3854, Code::kInvalidArgument},     // invalid UTF-8
    {3988, Code::kInvalidArgument},     // text outside the column's character set
});

Code code_of_class(std::string_view sqlstate) {
  if (sqlstate.starts_with("08")) return Code::kUnavailable;
  if (sqlstate.starts_with("22")) return Code::kInvalidArgument;
  if (sqlstate.starts_with("23") || sqlstate.starts_with("45")) return Code::kFailedPrecondition;
  if (sqlstate.starts_with("28")) return Code::kUnauthenticated;
  return sqlstate.starts_with("40") ? Code::kAborted : Code::kInternal;
}

// The value comes first, as in "Duplicate entry 'x' for key 'users.email'". It may have quotes of its own.
std::string without_value(std::string message) {
  const std::size_t first = message.find('\'');
  if (first == std::string::npos || message.substr(0, first).ends_with("column ")) return message;
  const std::size_t last = std::min(message.rfind("' for "), message.rfind('\''));
  if (first < last) message.replace(first + 1, last - first - 1, "...");
  return message;
}

}  // namespace

Error server_error(std::string_view packet) {
  FieldReader fields(packet);
  fields.bytes(1);
  const std::uint64_t number = fields.integer(2);
  std::string_view sqlstate = "HY000";
  if (fields.rest().starts_with('#')) {
    fields.bytes(1);
    sqlstate = fields.bytes(5);
  }
  const auto found = std::ranges::find(kKnownErrors, number, &KnownError::number);
  KnownError known = found != kKnownErrors.end() ? *found : KnownError{number, code_of_class(sqlstate)};
  std::string message(fields.rest());
  if (known.code == Code::kAlreadyExists || known.code == Code::kInvalidArgument)
    message = without_value(std::move(message));
  if (number == 1836 || (number == 1290 && message.contains("read-only"))) known.code = Code::kUnavailable;
  if (known.code == Code::kInternal && sqlstate == "HY000" && message.contains("No space left on device"))
    known.code = Code::kResourceExhausted;
  Error error = Error::make(known.code, "{} (MySQL error {}){}", message, number, known.advice)
                    .with_detail("mysql", std::to_string(number))
                    .with_detail("sqlstate", std::string(sqlstate));
  constexpr std::string_view kBeforeKey = " for key '";
  const std::size_t key = message.rfind(kBeforeKey);
  if (known.code != Code::kAlreadyExists || key == std::string::npos) return error;
  message.erase(0, key + kBeforeKey.size());
  return std::move(error).with_detail("constraint", message.substr(0, message.rfind('\'')));
}

Error malformed_reply() {
  return Error::unavailable("the reply does not follow MySQL's protocol; check the host and the port");
}

bool is_conflict(const Error& error) { return error.code() == Code::kAborted && !error.detail("mysql").empty(); }

bool says_read_only(const Error& error) {
  const std::string_view number = error.detail("mysql");
  return number == "1836" || (number == "1290" && error.code() == Code::kUnavailable);
}

bool says_too_many_statements(const Error& error) { return error.detail("mysql") == "1461"; }

// A parameter may still have the character set that its column had.
bool may_be_stale(const Error& error) {
  return error.code() == Code::kInvalidArgument || error.detail("mysql") == "1615";
}

// MariaDB's KILL, MySQL's wait_timeout, and a failed binary log, which stops MySQL in the middle of a commit.
bool ends_connection(const Error& error) {
  return error.detail("sqlstate") == "08S01" || error.detail("mysql") == "1927" ||
         (error.detail("mysql") == "4031" && error.message().contains("inactivity")) ||
         (error.detail("mysql") == "1598" && error.message().contains("ABORT_SERVER"));
}

}  // namespace skerry::sql::internal::mysql
