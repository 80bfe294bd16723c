// SPDX-License-Identifier: Apache-2.0
#include "platform/database/client_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <utility>
#include <vector>

#include "platform/child/executable.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"

namespace skerry::platform::database {
namespace {

std::string unescaped(std::string_view text) { return http::percent_decode(text).value_or(std::string(text)); }

// A part of the password would end up on the command line.
Error unencoded_password() {
  return Error::invalid_argument("malformed database URL; percent-encode the special characters of its password");
}

Result<ProcessOptions> postgres_login(const DevDatabase& database) {
  ProcessOptions command;
  for (const auto& [name, value] : database.variables) {
    if (name.starts_with("PG")) command.environment[name] = value;
  }
  const Url given(database.url);
  std::string url = "postgresql://";
  if (given.login) url.append(given.user) += '@';
  if (!given.password.empty()) command.environment["PGPASSWORD"] = unescaped(given.password);
  std::string_view rest = given.location;
  const std::string_view place = take_until(rest, '?');
  if (place.contains('@')) return fail(unencoded_password());
  url += place;
  std::string& options = command.environment["PGOPTIONS"];
  for (char separator = '?'; !rest.empty();) {
    const std::string_view parameter = take_until(rest, '&');
    std::string_view value = parameter;
    const std::string name = unescaped(take_until(value, '='));
    if (name == "password") {
      command.environment["PGPASSWORD"] = unescaped(value);
    } else if (name == "options") {
      options = unescaped(value);
    } else if (name != "sslpassword") {
      (url += std::exchange(separator, '&')) += parameter;
    }
  }
  if (!database.url.contains("search_path"))
    options += " -c search_path=" + quoted_name(database.schema, database.engine);
  command.arguments = {"--dbname=" + url};
  return command;
}

std::map<std::string, std::string> mysql_parameters(std::string_view query) {
  std::map<std::string, std::string> keys;
  while (!query.empty()) {
    std::string_view value = take_until(query, '&');
    std::string name = lower_case(take_until(value, '='));
    std::erase_if(name, [](char c) { return c == '-' || c == '_'; });
    keys[name] = unescaped(value);
  }
  return keys;
}

// The service's grammar and time zone. The service accepts a zone that the server lacks only if that is the server's.
std::string mysql_session(const DevDatabase& database) {
  std::string zone = mysql_parameters(Url(database.url).query)["timezone"];
  if (zone.empty() || zone == "UTC") zone = "+00:00";
  std::erase_if(zone, [](char c) { return c == '\'' || c == '\\'; });
  return fmt::format(
      "set sql_mode = concat(@@sql_mode, ',ANSI_QUOTES,PIPES_AS_CONCAT'), "
      "time_zone = if(convert_tz(now(), '+00:00', '{0}') is null, @@time_zone, '{0}')",
      zone);
}

Result<ProcessOptions> mysql_login(const DevDatabase& database) {
  Url url(database.url);
  if (url.path.contains('@') || url.query.contains('@')) return fail(unencoded_password());
  std::map<std::string, std::string> keys = mysql_parameters(url.query);
  keys.try_emplace("user", unescaped(url.user));
  keys.try_emplace("password", unescaped(url.password));
  // An option file would take precedence over the variable, and may lead to another server.
  ProcessOptions command{.program = {},
                         .arguments = {"--no-defaults", "--default-character-set=utf8mb4", "--user=" + keys["user"]},
                         .environment = {{"MYSQL_PWD", keys["password"]}}};
  for (const std::string part : {"ca", "cert", "key"}) {
    if (keys.contains("ssl" + part)) command.arguments.push_back(fmt::format("--ssl-{}={}", part, keys["ssl" + part]));
  }
  std::vector<std::string> place{"--protocol=socket", "--host=localhost", "--socket=" + keys["socket"]};
  if (keys["socket"].empty()) {
    std::string host(take_until(url.hosts, ','));
    if (!host.contains(':') || host.ends_with(']')) host += ":3306";
    const Result<net::HostPort> address = net::HostPort::parse(host);
    if (!address) return fail(unencoded_password());
    place = {"--protocol=tcp", "--host=" + address->host, fmt::format("--port={}", address->port)};
  }
  command.arguments.insert(command.arguments.end(), place.begin(), place.end());
  return command;
}

// `programs` are alternatives.
Result<ProcessOptions> client_of(const DevDatabase& database, const std::vector<std::string>& programs,
                                 const std::vector<std::string>& arguments) {
  Result<ProcessOptions> command = ProcessOptions();
  if (database.engine == sql::Engine::kPostgres) command = postgres_login(database);
  if (database.engine == sql::Engine::kMysql) command = mysql_login(database);
  if (!command) return command;
  command->arguments.insert(command->arguments.end(), arguments.begin(), arguments.end());
  for (const std::string& name : programs) {
    command->program = find_executable(name, database.variables, ".").value_or("");
    if (!command->program.empty()) return command;
  }
  return fail(Error::not_found("{} is not in PATH; install it", fmt::join(programs, " or ")));
}

}  // namespace

std::string quoted_name(std::string_view name, sql::Engine engine) {
  const char quote = engine == sql::Engine::kMysql ? '`' : '"';
  std::string text(1, quote);
  for (const char c : name) text.append(c == quote ? 2 : 1, c);
  return text + quote;
}

Result<ProcessOptions> shell_command(const DevDatabase& database) {
  if (database.engine == sql::Engine::kPostgres) return client_of(database, {"psql"}, {});
  if (database.engine == sql::Engine::kMysql)
    return client_of(database, {"mysql", "mariadb"},
                     {"--init-command=" + mysql_session(database), "--database=" + database.schema});
  // As in the service, a write waits for the lock, and foreign keys apply.
  return client_of(database, {"sqlite3"},
                   {"-cmd", ".timeout 5000", "-cmd", "pragma foreign_keys = on", database.file.string()});
}

Result<ProcessOptions> dump_command(const DevDatabase& database, const std::filesystem::path& file) {
  if (database.engine == sql::Engine::kPostgres) {
    return client_of(database, {"pg_dump"},
                     {"--no-password", "--lock-wait-timeout=10s", "--file=" + file.string(),
                      "--schema=" + quoted_name(database.schema, database.engine)});
  }
  return client_of(database, {"mysqldump", "mariadb-dump"},
                   {"--no-tablespaces", "--skip-lock-tables", "--routines", "--events", "--loose-set-gtid-purged=OFF",
                    "--result-file=" + file.string(), "--", database.schema});
}

}  // namespace skerry::platform::database
