// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/sql_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "skerry/async/runtime.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/testing/internal/noted_sql.h"

namespace skerry::testing {
namespace {

using internal::SqlSite;

struct NotedSql {
  bool is_scanned = false;
  std::vector<const SqlSite*> sites;
  std::map<const SqlSite*, std::vector<sql::internal::TypedStatement (*)(std::string_view)>> types;
};

NotedSql& noted_sql() {
  static NotedSql noted;
  return noted;
}

[[noreturn]] void refuse_check(std::string_view problem) {
  throw std::runtime_error(fmt::format("check_sql: {}", problem));
}

/// An empty database beside the one of a URL.
class ScratchDatabase {
 public:
  explicit ScratchDatabase(const sql::DatabaseOptions& beside) {
    if (sql::engine_of(beside.url) == sql::Engine::kSqlite) {
      url_ = "sqlite:" + folder_.path("scratch.db");
      return;
    }
    const Url parts(beside.url);
    if (parts.query.contains("dbname=")) refuse_check("write the server as postgres://USER@HOST/DATABASE");
    server_ = {.url = beside.url};
    const bool is_mysql = sql::engine_of(beside.url) == sql::Engine::kMysql;
    const std::string authority = is_mysql ? as_own_user(parts) : std::string(parts.authority);
    url_ = fmt::format("{}://{}/{}{}{}", parts.scheme, authority, name_, parts.query.empty() ? "" : "?", parts.query);
    Result<> created = create("create database " + name_, "drop database " + name_);
    if (created && is_mysql) created = create_user();
    if (created) return;
    drop_all();
    refuse_check("cannot create a scratch database; name a server where you may: " + created.error().message());
  }
  ~ScratchDatabase() { drop_all(); }
  ScratchDatabase(const ScratchDatabase&) = delete;
  ScratchDatabase& operator=(const ScratchDatabase&) = delete;

  const std::string& url() const { return url_; }

 private:
  std::string as_own_user(const Url& parts) const {
    if (lower_case(parts.query).contains("user=") || lower_case(parts.query).contains("password="))
      refuse_check("write the server as mysql://USER:PASSWORD@HOST");
    return fmt::format("{}:{}@{}", name_, password_, parts.hosts);
  }

  // A migration can name any database of a MySQL server, so it runs as a user who can write only to this one.
  Result<> create_user() {
    // An anonymous user of localhost would win over the wildcard.
    const std::string users = fmt::format("'{0}'@'%', '{0}'@'localhost'", name_);
    Result<> done =
        create(fmt::format("create user '{0}'@'%' identified by '{1}', '{0}'@'localhost' identified by '{1}'", name_,
                           password_),
               "drop user " + users);
    if (done) done = run(fmt::format("grant all on {}.* to {}", name_, users));
    // Only views of other databases need the first, and only triggers the second. The server then says so.
    for (const char* right : {"select", "super"}) {
      if (done) (void)run(fmt::format("grant {} on *.* to {}", right, users));
    }
    return done;
  }

  Result<> create(const std::string& statement, std::string opposite) {
    Result<> done = run(statement);
    if (done) drops_.push_back(std::move(opposite));
    return done;
  }

  void drop_all() const {
    for (const std::string& drop : drops_) {
      if (const Result<> done = run(drop); !done)
        print_to(stderr, "check_sql: run `{}` by hand: {}\n", drop, done.error().message());
    }
  }

  Result<> run(const std::string& statement) const {
    return Runtime({.workers = 1}).run([&]() -> Task<> {
      const auto database = co_await sql::Database::open(server_);
      co_await database->execute(statement);
    });
  }

  /// MySQL allows 32 characters for a user.
  const std::string name_ = "skerry_scratch_" + random_id().substr(0, 16);
  /// With all kinds of characters, for a server's password policy.
  const std::string password_ = "Aa1-" + random_id();
  std::vector<std::string> drops_;
  disk::TemporaryDirectory folder_;
  sql::DatabaseOptions server_;
  std::string url_;
};

void check_site(TestService& service, const SqlSite& site, SqlReport& report) {
  const auto add = [&site](std::vector<std::string>& list, std::string_view text) {
    std::string entry = fmt::format("{}:{}: {}", site.file, site.line, text);
    if (std::ranges::count(list, entry) == 0) list.push_back(std::move(entry));
  };
  const auto& types = noted_sql().types[&site];
  if (types.empty()) return add(report.gaps, site.obstacle.empty() ? "this call is not compiled" : site.obstacle);
  ++report.checked;
  for (const auto describe : types) {
    sql::internal::TypedStatement statement = describe(site.sql);
    statement.key_column = site.key_column;
    if (!statement.arguments)
      add(report.gaps, "the arguments have names or are in a list, so only the rest is checked");
    const auto mistakes =
        service.run([&] { return sql::internal::check_statement(&service.app().database(), statement); });
    if (!mistakes) refuse_check(mistakes.error().to_string());
    for (const std::string& mistake : *mistakes) add(report.mistakes, mistake);
  }
}

}  // namespace

bool internal::note_sql_sites(std::initializer_list<const SqlSite*> sites) {
  // Several sources may list the same header.
  const auto is_known = [](const SqlSite* site) {
    return std::ranges::count(noted_sql().sites, site->file, &SqlSite::file) > 0;
  };
  if (std::ranges::none_of(sites, is_known)) noted_sql().sites.insert(noted_sql().sites.end(), sites);
  return noted_sql().is_scanned = true;
}

bool internal::note_sql_types(const SqlSite* site, sql::internal::TypedStatement (*describe)(std::string_view sql)) {
  noted_sql().types[site].push_back(describe);
  return true;
}

SqlReport check_sql(std::string name, const std::function<void(Service&)>& set_up, TestServiceOptions options) {
  if (!noted_sql().is_scanned) refuse_check("no source was scanned; name this file as SQL_TEST in skerry_add_service");
  SqlReport report;
  if (noted_sql().sites.empty()) {
    print_to(stdout, "{} has no SQL statements\n", name);
    return report;
  }
  std::optional<ScratchDatabase> scratch;
  const auto set_up_on_scratch = [&](Service& app) {
    sql::DatabaseOptions& database = app.database_options();
    // NOLINTNEXTLINE(concurrency-mt-unsafe): a test does not change its environment meanwhile.
    if (const char* server = std::getenv("SKERRY_TEST_DATABASE"); server != nullptr && database.url.empty())
      database.url = server;
    database.url = scratch.emplace(database).url();
    set_up(app);
    if (database.url != scratch->url()) refuse_check("the service replaces the URL of its database; use --database");
    app.database();
  };
  options.apis.try_emplace("*", []() -> Task<> { co_await Error::unavailable("check_sql calls no outside API"); });
  TestService service(std::move(name), set_up_on_scratch, std::move(options));
  for (const SqlSite* site : noted_sql().sites) check_site(service, *site, report);

  constexpr std::array<std::string_view, 3> kEngines{"SQLite", "PostgreSQL", "MySQL"};
  for (const std::string& gap : report.gaps) print_to(stdout, "{}\n", gap);
  for (const std::string& mistake : report.mistakes) print_to(stdout, "{} [mistake]\n", mistake);
  print_to(stdout, "SQL on {}: {} statements checked, {} not checked, {} mistakes\n",
           kEngines.at(std::to_underlying(service.app().database().engine())), report.checked,
           noted_sql().sites.size() - report.checked, report.mistakes.size());
  return report;
}

}  // namespace skerry::testing
