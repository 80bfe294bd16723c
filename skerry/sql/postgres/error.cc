// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/error.h"

#include <algorithm>
#include <array>

#include "skerry/sql/backend/unique_key.h"
#include "skerry/sql/postgres/wire.h"

namespace skerry::sql::internal::postgres {
namespace {

// SQLSTATE prefixes; the first match counts. Everything else is a mistake in the program or its set-up.
constexpr auto kSqlstateCodes = std::to_array<std::pair<std::string_view, Code>>({
    {"08P01", Code::kInternal},            // protocol violation
    {"08", Code::kUnavailable},            // connection exception
    {"2200H", Code::kResourceExhausted},   // a sequence has reached its limit
    {"22", Code::kInvalidArgument},        // data exception
    {"23505", Code::kAlreadyExists},       // unique violation
    {"23", Code::kFailedPrecondition},     // other constraints
    {"40", Code::kAborted},                // transaction rollback
    {"53", Code::kResourceExhausted},      // disk, memory, connections
    {"54", Code::kResourceExhausted},      // program limit exceeded
    {"55P03", Code::kUnavailable},         // lock not available
    {"57014", Code::kDeadlineExceeded},    // cancelled on the server
    {"57", Code::kUnavailable},            // shutdown or start-up
    {"P0001", Code::kFailedPrecondition},  // RAISE EXCEPTION
    {"XX001", Code::kDataLoss},            // corrupt data
    {"XX002", Code::kDataLoss},            // corrupt index
});

Code code_of_sqlstate(std::string_view sqlstate) {
  for (const auto& [prefix, code] : kSqlstateCodes) {
    if (sqlstate.starts_with(prefix)) return code;
  }
  return Code::kInternal;
}

// The SQLSTATE also stands for limits that no client reaches, and the message may be translated.
bool is_too_long_for_index(std::string_view body) {
  const std::string_view routine = read_error_field(body, 'R');
  return read_error_field(body, 'C') == "54000" &&
         (routine == "_bt_check_third_page" || routine.starts_with("index_form_tuple"));
}

// A data exception quotes the offending value, and messages end up in logs and spans.
std::string without_quoted_text(std::string message) {
  const std::size_t first = message.find('"');
  const std::size_t last = message.rfind('"');
  if (first < last) message.replace(first + 1, last - first - 1, "...");
  return message;
}

}  // namespace

Error statement_error(std::string_view body) {
  const std::string_view sqlstate = read_error_field(body, 'C');
  std::string message(read_error_field(body, 'M'));
  if (sqlstate.empty()) return Error::internal("PostgreSQL: {}", message);
  if (sqlstate.starts_with("22")) message = without_quoted_text(std::move(message));
  const Code kind = is_too_long_for_index(body) ? Code::kInvalidArgument : code_of_sqlstate(sqlstate);
  Error error = Error::make(kind, "{} (SQLSTATE {})", message, sqlstate);
  for (const auto& [name, code] : {std::pair{"sqlstate", 'C'}, {"constraint", 'n'}, {"table", 't'}, {"column", 'c'}}) {
    const std::string_view value = read_error_field(body, code);
    if (!value.empty()) error = std::move(error).with_detail(name, std::string(value));
  }
  if (error.code() != Code::kAlreadyExists) return error;
  return with_duplicate_columns(std::move(error), postgres_key_columns(read_error_field(body, 'D')));
}

Error connect_error(std::string_view message) {
  message = message.substr(0, message.find('\n'));
  // The server's part has the form "FATAL:  28P01: text".
  const std::size_t gap = message.find(":  ");
  const std::string_view rest = gap == std::string_view::npos ? "" : message.substr(gap + 3);
  const std::string_view sqlstate = rest.find(':') == 5 ? rest.substr(0, 5) : "";
  Error error = Error::unavailable("{}", message);
  if (sqlstate == "3D000") {
    error = Error::not_found("{}; create it or correct the URL", message);
  } else if (sqlstate.starts_with("53")) {
    error =
        Error::resource_exhausted("{}; lower PostgresOptions::max_connections or raise the server's limit", message);
  } else if (message.contains(" certificate ") || message.contains("SSL was required")) {
    error = Error::unauthenticated("{}; check sslmode and sslrootcert, and the certificates' names and expiry dates",
                                   message);
  } else if (sqlstate.starts_with("28") || message.contains("no password") ||
             message.contains("authentication failed")) {
    error = Error::unauthenticated("{}; check the user and password in the URL", message);
  }
  if (sqlstate.empty()) return error;
  return std::move(error).with_detail("sqlstate", std::string(sqlstate));
}

bool is_conflict(const Error& error) {
  const std::string_view sqlstate = error.detail("sqlstate");
  return sqlstate == "40001" || sqlstate == "40P01";
}

// The result type changed, the statement or a type is gone, or a parameter's inferred type no longer fits its column.
bool may_be_stale_statement(const Error& error) {
  constexpr auto kSqlstates =
      std::to_array<std::string_view>({"0A000", "22003", "26000", "42725", "42804", "42846", "42883", "XX000"});
  return std::ranges::find(kSqlstates, error.detail("sqlstate")) != kSqlstates.end();
}

}  // namespace skerry::sql::internal::postgres
