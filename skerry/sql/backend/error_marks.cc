// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/error_marks.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "skerry/base/internal/fixed_limit.h"

namespace skerry::sql::internal {
namespace {

// Besides a duplicate key: what the client of a correct service can cause, as the details of each engine's errors.
constexpr auto kClientsErrors = std::to_array<std::pair<std::string_view, std::string_view>>({
    // The request refers to a row that is not there, or deletes one that is in use.
    {"sqlite", "SQLITE_CONSTRAINT_FOREIGNKEY"},
    {"sqlstate", "23001"},
    {"sqlstate", "23503"},
    {"mysql", "1216"},
    {"mysql", "1217"},
    {"mysql", "1451"},
    {"mysql", "1452"},
    // An exclusion constraint, which is a unique key for ranges.
    {"sqlstate", "23P01"},
    // Text that is not valid UTF-8.
    {"sqlstate", "22021"},
    {"mysql", "1300"},
    {"mysql", "3854"},
    // Text that its column cannot hold: too long, or with a character such as \u0000 in jsonb.
    {"sqlstate", "22001"},
    {"sqlstate", "22P05"},
    {"mysql", "1406"},
});

// The work exceeds a limit of the engine, and will do so again.
bool exceeds_engine(const Error& error) {
  const std::string_view sqlstate = error.detail("sqlstate");
  return sqlstate.starts_with("54") || sqlstate == "2200H" || error.detail("sqlite").contains("too big") ||
         error.detail("mysql") == "1390";
}

}  // namespace

Error marked(Error error) {
  if (error.has_private_message()) return error;
  const Code code = error.code();
  const bool is_out_of_time = code == Code::kCancelled || code == Code::kDeadlineExceeded;
  const auto matches = [&](const auto& known) { return error.detail(known.first) == known.second; };
  if (code == Code::kResourceExhausted && exceeds_engine(error))
    error = skerry::internal::as_fixed_limit(std::move(error));
  const bool is_long_key = code == Code::kInvalidArgument && error.detail("sqlstate") == "54000";
  const bool is_clients = code == Code::kAlreadyExists || is_long_key || std::ranges::any_of(kClientsErrors, matches);
  return is_clients || is_out_of_time ? std::move(error).with_private_message() : std::move(error).as_server_fault();
}

}  // namespace skerry::sql::internal
