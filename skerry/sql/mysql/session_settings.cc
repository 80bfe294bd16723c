// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/session_settings.h"

#include <boost/describe/class.hpp>
#include <fmt/ranges.h>

#include <array>

#include "skerry/async/blocking.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/mysql/error.h"
#include "skerry/sql/mysql/session.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal::mysql {
namespace {

using skerry::internal::TimeZone;
using Timeout = std::chrono::milliseconds;

constexpr std::string_view kOfServer = "server";
constexpr std::int64_t kQuarterSeconds = 91 * 86'400, kStartOf2000 = 946'684'800;

// They change what a statement stores or returns, without an error.
constexpr auto kSilentModes =
    std::to_array<std::string_view>({"NO_AUTO_VALUE_ON_ZERO", "NO_UNSIGNED_SUBTRACTION", "PAD_CHAR_TO_FULL_LENGTH",
                                     "REAL_AS_FLOAT", "TIME_ROUND_FRACTIONAL", "TIME_TRUNCATE_FRACTIONAL"});
// Those in neither list change the grammar, or the meaning of Skerry's own statements.
constexpr auto kOtherModes = std::to_array<std::string_view>(
    {"ALLOW_INVALID_DATES", "ANSI_QUOTES", "ERROR_FOR_DIVISION_BY_ZERO", "NO_AUTO_CREATE_USER", "NO_DIR_IN_CREATE",
     "NO_ENGINE_SUBSTITUTION", "NO_ZERO_DATE", "NO_ZERO_IN_DATE", "ONLY_FULL_GROUP_BY", "PIPES_AS_CONCAT",
     "STRICT_ALL_TABLES", "STRICT_TRANS_TABLES", "TRADITIONAL"});

struct ServerDefaults {
  std::string zone, modes, database_collation;
};
BOOST_DESCRIBE_STRUCT(ServerDefaults, (), (zone, modes, database_collation))

Result<> check_modes(std::string_view modes) {
  while (!modes.empty()) {
    const std::string mode = upper_case(take_until(modes, ','));
    if (std::ranges::count(kSilentModes, mode) + std::ranges::count(kOtherModes, mode) > 0) continue;
    return fail(
        Error::invalid_argument("Skerry cannot work with the mode \"{}\"; in sql-mode, list those that you need of "
                                "{}, {}",
                                mode, fmt::join(kOtherModes, ", "), fmt::join(kSilentModes, ", ")));
  }
  return {};
}

template <class T>
Task<T> select_one(Session& session, std::string columns, Timeout timeout) {
  const std::vector<Row> rows = co_await session.query_text("select " + columns, timeout);
  if (rows.empty()) co_await malformed_reply();
  co_return co_await rows[0].as<T>();
}

Task<ServerDefaults> server_defaults(Session& session, Timeout timeout) {
  return select_one<ServerDefaults>(
      session, "@@global.time_zone as zone, @@global.sql_mode as modes, @@collation_database as database_collation",
      timeout);
}

Task<> set_session(Session& session, std::string assignment, Timeout timeout) {
  session.add_text("set " + assignment);
  co_await session.exchange(timeout);
}

// Within the range of MySQL's timestamp.
std::int64_t quarters_from_now(int count) {
  const std::int64_t now = system_now().time_since_epoch() / std::chrono::seconds(1);
  return std::min<std::int64_t>(now + count * kQuarterSeconds, INT32_MAX - kQuarterSeconds);
}

std::string offset_at(std::int64_t time) {
  return fmt::format("timestampdiff(second, '1970-01-01', from_unixtime({0})) - {0}", time);
}

// Compares the session's offsets with the zone's, in each season and on both sides of each change, up to next year.
Task<bool> follows_zone(Session& session, const TimeZone* zone, std::int64_t since, Timeout timeout) {
  std::string same = "true";
  for (std::int64_t time = since, end = quarters_from_now(4); time < end;) {
    const TimeZone::Period& period = zone->period_at(time);
    same += fmt::format(" and {} = {}", offset_at(time), period.offset);
    time = std::min(time + kQuarterSeconds, std::max(time + 1, period.end - 1));
  }
  co_return co_await select_one<bool>(session, "(" + same + ") is true", timeout);
}

// The server has only an abbreviation for the zone of its machine, such as CST, which several zones share.
Task<std::string> offset_of_system_zone(Session& session, Timeout timeout) {
  co_await set_session(session, "time_zone = default", timeout);
  const std::int64_t minutes = co_await select_one<std::int64_t>(session, offset_at(kStartOf2000), timeout) / 60;
  std::string offset =
      fmt::format("{}{:02}:{:02}", minutes < 0 ? '-' : '+', std::abs(minutes) / 60, std::abs(minutes) % 60);
  const TimeZone fixed = co_await TimeZone::load(offset);
  const bool is_fixed = co_await follows_zone(session, &fixed, kStartOf2000, timeout);
  if (is_fixed) co_return offset;
  co_return Error::failed_precondition(
      "the server has the zone of its machine, whose offset changes and whose name it does not tell; name that zone, "
      "as in time-zone=Europe/Berlin");
}

Task<> adopt_zone(Session& session, std::string name, Timeout timeout) {
  if (name == "SYSTEM") name = co_await offset_of_system_zone(session, timeout);
  if (name == "UTC" || name == "+00:00") co_return co_await set_session(session, "time_zone = '+00:00'", timeout);
  TimeZone zone = co_await blocking([&name] { return TimeZone::load(name); });
  const Result<> known = co_await set_session(session, fmt::format("time_zone = '{}'", name), timeout).result();
  const bool is_offset = name.starts_with('+') || name.starts_with('-');
  if (!known && (is_offset || known.error().detail("mysql") != "1298")) co_await known.error();
  // Most servers have no tables of zones. Their default zone will do if it is the same one.
  if (!known) co_await set_session(session, "time_zone = default", timeout);
  bool agrees = true;
  if (!is_offset) {
    const std::int64_t since = known ? quarters_from_now(-4) : 0;
    agrees = co_await follows_zone(session, &zone, since, timeout);
  }
  if (!agrees && !known)
    co_await Error::failed_precondition(
        "the server does not know the zone {}, and its default zone is another; use time-zone=server or an offset "
        "such as +08:00, or load its zone tables with mysql_tzinfo_to_sql",
        name);
  if (!agrees)
    log::warning("MySQL has other rules for a time zone than this machine; update its zone tables and tzdata here",
                 {{"zone", name}});
  session.stored_times().zone = std::move(zone);
}

// Empty for the default of utf8mb4, which ignores case.
Task<> adopt_collation(Session& session, std::string name, Timeout timeout) {
  const Result<> done =
      co_await set_session(session, name.empty() ? "names utf8mb4" : "names utf8mb4 collate " + name, timeout).result();
  if (done || done.error().detail("mysql") != "1273") co_return co_await Result<>(done);
  co_await Error::invalid_argument("the server has no collation {}; `show collation` lists those that it has", name);
}

Task<> adopt_modes(Session& session, std::string modes, Timeout timeout) {
  co_await check_modes(modes);
  if (!modes.empty()) modes += ',';
  co_await set_session(session, fmt::format("sql_mode = '{}{}'", modes, kFixedModes), timeout);
}

Task<bool> has_column(Session& session, std::string condition, Timeout timeout) {
  return select_one<bool>(
      session,
      fmt::format("exists (select 1 from information_schema.columns where table_schema = database() and {})",
                  condition),
      timeout);
}

Task<bool> has_local_zone(Session& session, Timeout timeout) {
  return select_one<bool>(session,
                          "(select not min(convert_tz(t, '+00:00', @@global.time_zone) <=> t) from "
                          "(select utc_timestamp t union select utc_timestamp + interval 6 month) as seasons)",
                          timeout);
}

}  // namespace

Result<> check_settings(const Keywords& keywords) {
  for (const auto& [name, value] : keywords) {
    if (name == "zerodates" && value != "null" && value != "error")
      return fail(Error::invalid_argument("zero-dates must be null or error"));
    if (value == kOfServer) continue;
    const bool is_word =
        lower_case(value).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
    if (name == "collation" && (!is_word || !lower_case(value).starts_with("utf8mb4_")))
      return fail(Error::invalid_argument("collation must be server, or one of utf8mb4 such as utf8mb4_general_ci"));
    if (name == "sqlmode") {
      if (Result<> known = check_modes(value); !known) return known;
    } else if (name == "timezone") {
      if (value.find_first_of("'\\") != std::string::npos)
        return fail(Error::invalid_argument("time-zone must be server, UTC, an offset such as +08:00, or a name"));
      if (auto zone = TimeZone::load(value); !zone) return fail(std::move(zone).error().annotate("time-zone"));
    }
  }
  return {};
}

Result<> inherit_settings(const Keywords& primary, Keywords& replica) {
  for (const char* name : {"timezone", "collation", "sqlmode", "zerodates"}) {
    const auto found = primary.find(name);
    if (found != primary.end() ? replica.insert(*found).first->second == found->second : !replica.contains(name))
      continue;
    return fail(Error::invalid_argument("set time-zone, collation, sql-mode and zero-dates in the primary's URL only"));
  }
  return {};
}

Task<> apply_settings(Session& session, Keywords keywords, Timeout timeout) {
  const bool has_zero_dates = keywords["zerodates"] == "null", has_modes = keywords.contains("sqlmode");
  std::string zone = keywords["timezone"], collation = keywords["collation"], modes = keywords["sqlmode"];
  session.stored_times().reads_zero_as_null = has_zero_dates;
  if (zone.empty() && collation.empty() && !has_modes && !has_zero_dates) co_return;
  const ServerDefaults server = co_await server_defaults(session, timeout);
  if (!zone.empty()) {
    const Result<> done = co_await adopt_zone(session, zone == kOfServer ? server.zone : zone, timeout).result();
    if (!done) co_await Error(done.error()).annotate("time-zone=" + zone);
  }
  if (collation == kOfServer && !server.database_collation.starts_with("utf8mb4_")) {
    if (server.database_collation.ends_with("_ci")) co_await adopt_collation(session, "", timeout);
  } else if (!collation.empty()) {
    co_await adopt_collation(session, collation == kOfServer ? server.database_collation : collation, timeout);
  }
  if (!has_modes && !has_zero_dates) co_return;
  if (modes == kOfServer) modes = server.modes;
  if (!has_modes) modes = "ERROR_FOR_DIVISION_BY_ZERO";
  if (!has_modes && server.modes.contains("ONLY_FULL_GROUP_BY")) modes += ",ONLY_FULL_GROUP_BY";
  const Result<> done = co_await adopt_modes(session, std::move(modes), timeout).result();
  if (!done) co_await Error(done.error()).annotate("sql-mode=" + keywords["sqlmode"]);
}

Task<> require_chosen_zone(Session& session, Keywords keywords, Timeout timeout) {
  if (keywords.contains("timezone") || keywords["createdatabase"] != "false" || session.database().empty()) co_return;
  const bool is_local = co_await has_local_zone(session, timeout);
  if (!is_local) co_return;
  const ServerDefaults server = co_await server_defaults(session, timeout);
  co_await Error::failed_precondition(
      "the MySQL server has the time zone {}, so other programs may store local times in the database {}; add "
      "time-zone=server to the URL if they do, or time-zone=UTC if the tables hold that",
      server.zone, session.database());
}

Task<> warn_of_other_defaults(Session& session, Keywords keywords, Timeout timeout) {
  if (session.database().empty()) co_return;
  const ServerDefaults server = co_await server_defaults(session, timeout);
  std::vector<std::string> advice;
  if (!keywords.contains("timezone") && server.zone != "+00:00") {
    bool matters = co_await has_local_zone(session, timeout);
    if (matters) matters = co_await has_column(session, "data_type in ('datetime', 'timestamp')", timeout);
    if (matters)
      advice.push_back(
          fmt::format("time-zone=server, or UTC if the tables hold that (the server has {})", server.zone));
  }
  if (!keywords.contains("collation") && server.database_collation.ends_with("_ci"))
    advice.push_back(fmt::format("collation=server, or computed text does not ignore case (the database has {})",
                                 server.database_collation));
  const auto is_on = [&server](std::string_view mode) { return server.modes.contains(mode); };
  if (!keywords.contains("sqlmode") && std::ranges::any_of(kSilentModes, is_on))
    advice.push_back(fmt::format("sql-mode=server (the server has {})", server.modes));
  if (!keywords.contains("zerodates") && !is_on("NO_ZERO_DATE")) {
    const bool has_zero = co_await has_column(session, "column_default like '%0000-00-00%'", timeout);
    if (has_zero) advice.emplace_back("zero-dates=null (a column has the default 0000-00-00)");
  }
  if (advice.empty()) co_return;
  log::warning("Skerry's session differs from those of other programs on this MySQL database; add to its URL",
               {{"database", session.database()}, {"parameters", fmt::format("{}", fmt::join(advice, "; "))}});
}

}  // namespace skerry::sql::internal::mysql
