// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration_set.h"

#include <cstdlib>
#include <fstream>

#include "compiled_migrations.h"

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/base/encoding.h"
#include "skerry/sql/internal/reset_variable.h"
#include "skerry/sql/migration/script.h"
#include "skerry/sql/testing/engine_test.h"

skerry::sql::MigrationSet neighbour_migrations();
// Generated, but used without its header.
skerry::sql::MigrationSet declared_migrations();

namespace skerry::sql {
namespace {

using Files = std::vector<MigrationFile>;

const MigrationFile kTrail{"1_trail.sql", "create table trail (s text);\ninsert into trail values ('');\n"};

std::string leave(std::string_view mark) { return fmt::format("update trail set s = s || '{}';\n", mark); }
Task<std::string> trail(Database& db) { return db.exactly_one<std::string>("select s from trail"); }
Task<> migrate_files(Database& db, Files files) { return db.migrate(MigrationSet::from_files(std::move(files))); }

Task<std::string> states(Database& db, Files files) {
  constexpr std::array kNames{"applied", "pending", "partial", "changed", "unknown"};
  const auto all = co_await db.migration_status(MigrationSet::from_files(std::move(files)));
  std::string text;
  for (const MigrationStatus& one : all)
    text += fmt::format("{} {};", one.version, kNames.at(std::to_underlying(one.state)));
  co_return text;
}

Task<> until_found(Database& db, std::string sql) {
  while (!co_await db.one(sql)) co_await sleep(std::chrono::milliseconds(5));
}

using MigrationSetTest = EngineTest;
using MigrationSetOnPostgres = EngineTest;
using MigrationSetOnSqlite = EngineTest;

TEST_F(MigrationSetTest, the_names_of_other_tools_run_in_order_and_down_files_never) {
  with_database([](Database& db) -> Task<> {
    Files files{kTrail};
    char mark = 'a';
    for (const char* name : {"V1.2__a.sql", "V1_10__b.sql", "V2__3_c.SQL", "000003_2024_d.up.sql", "10-e.sql",
                             "2024-01-15-1030_f.sql", "20240115_1030_2fa.sql", "20240115103000_h.sql"}) {
      files.insert(files.begin(), {name, leave(std::string(1, mark++))});
    }
    for (const char* name :
         {"000003_2024_d.down.sql", "4_x.down.sqlite.sql", "U2__c.sql", "README.md", "._1_trail.sql", "1_trail.sql~"})
      files.push_back({name, leave("!")});
    for (int run = 0; run < 2; ++run) co_await migrate_files(db, files);
    co_await expect_equal(trail(db), "abcdefgh");
    co_await expect_equal(states(db, {kTrail}),
                          "1 applied;1.2 unknown;1.10 unknown;2 unknown;3 unknown;10 unknown;2024.1.15.1030 "
                          "unknown;20240115.1030 unknown;20240115103000 unknown;");
  });
}

TEST_F(MigrationSetTest, down_sections_never_run_and_may_change) {
  with_database([](Database& db) -> Task<> {
    for (const char* undo : {"drop table trail;", "it's gone"}) {
      Files files{kTrail};
      for (const char* form :
           {"-- +goose Up\n-- +goose StatementBegin\n{}-- +goose StatementEnd\n-- +goose Down\n{}",
            "--+goose down\n{1}\n--+goose up\n{0}", "-- migrate:up transaction:false\n{}-- migrate:down\n{}",
            "-- +migrate Up\n{}  -- +migrate\u00a0Down\r\n{}", "{}---- create above / drop below ----\n{}",
            "-- Up\nBEGIN;\n{}COMMIT;\n-- Down\n{}"}) {
        files.push_back({fmt::format("{}_x.sql", files.size() + 1), fmt::format(fmt::runtime(form), leave("u"), undo)});
      }
      co_await migrate_files(db, files);
      co_await expect_equal(trail(db), "uuuuuu");
    }
  });
}

TEST_F(MigrationSetTest, a_doubtful_file_is_refused_before_any_runs) {
  with_database([](Database& db) -> Task<> {
    const std::vector<std::pair<MigrationFile, std::string>> cases{
        {{"users.sql", ""}, "users.sql has no version"},
        {{"99999999999999999999_x.sql", ""}, "has no version"},
        {{"V1.0__x.sql", ""}, "have the same version"},
        {{"R__views.sql", ""}, "repeatable"},
        {{"2_x.sql.txt", ""}, "only .sql files"},
        {{"2_x.oracle.up.sql", ""}, "does not support"},
        {{db.engine() == Engine::kSqlite ? "2_x.pg.sql" : "2_x.sqlite3.sql", ""}, "another engine"},
        {{"2_x.sql", "begin;\nrollback;"}, "line 2: a migration can control"},
        {{"2_x.sql", "savepoint s;"}, "plain BEGIN and COMMIT"},
        {{"2_x/up.sql", ""}, "subfolder"},
        {{db.engine() == Engine::kSqlite ? "2_x.postgres.sql" : "2_x.sqlite.sql", ""}, "another engine"},
        {{std::array{"1_x.sqlite.sql", "1_x.postgres.sql", "1_x.mysql.sql"}[std::to_underlying(db.engine())], ""},
         "would replace 1_trail.sql"},
        {{"2_x.sql", "select 1;\n-- DOWN\ndrop table trail"}, "2_x.sql: line 2: if a down section"},
        {{"2_x.sql", "-- UP\nselect 1;\n-- DOWN (rollback)\ndrop table trail"}, "line 3: if a down section"},
        {{"2_x.sql", "select 1; -- +goose Down\ndrop table trail"}, "line 1: if a down section"},
        {{"2_x.sql", "select 1;\n-- +micrate Down\ndrop table trail"}, "line 2: if a down section"},
        {{"2_x.sql", "select 1;\n/* Rollback script */\ndrop table trail"}, "line 2: if a down section"},
        {{"2_x.sql", "-- Migrate: down payments\nselect 1"}, "line 1: if a down section"},
        {{"2_x.sql", "-- +goose Up\n-- down\nselect 1"}, "line 2: if a down section"},
        {{"2_x.sql", "-- migrate:down\n-- Migrate: update it\ndrop table trail"}, "line 2: if the down section ends"},
        {{"2_x.sql", "select 1;\n-- tool:down\ndrop table trail"}, "line 2: if a down section"},
        {{"V2__x.sql", "-- ${a}\nselect $${1}$$,\n'${password}'"}, "line 3: Skerry substitutes no variables"},
        {{"2_x.sql", "-- +goose ENVSUB ON"}, "no variables"},
        {{"2_x.sql", "\nselect 'caf\xe9'"}, "line 2: the text is not valid UTF-8"},
        {{"2_x.sql", "create table x (id\u00a0int)"}, "plain space"},
        {{"2_x.sql", "select 1; /* open\nselect 2;"}, "never closed"},
        {{"2_x.sql", "begin; select 1;"}, "without COMMIT"},
        {{"2_x.sql", "\\connect other"}, "command of psql"},
        {{"2_x.sql", "COPY t FROM stdin;\nit's\n\\."}, "--inserts"}};
    for (const auto& [file, words] : cases) co_await expect_error_with(words, migrate_files(db, {kTrail, file}));
    co_await expect_equal(states(db, {kTrail}), "1 pending;");
  });
}

TEST_F(MigrationSetTest, the_way_a_file_is_saved_does_not_change_it) {
  with_database([](Database& db) -> Task<> {
    const std::string windows = "create table trail (s text);\r\ninsert into trail values ('');";
    std::string wide = "\xff\xfe";
    for (const char c : windows) wide += {c, '\0'};
    for (const std::string& saved : std::vector{wide, windows, "\xef\xbb\xbf" + kTrail.content, kTrail.content + "\n"})
      co_await migrate_files(db, {{kTrail.name, saved}});
    const Files edited{{kTrail.name, kTrail.content + leave("x")}};
    co_await expect_error_with("was changed after", migrate_files(db, edited));
    co_await expect_equal(states(db, edited), "1 changed;");
  });
}

TEST_F(MigrationSetTest, compiled_files_equal_their_folder) {
  with_database([](Database& db) -> Task<> {
    co_await db.migrate(compiled_migrations());
    co_await expect_equal(db.exactly_one<std::string>("select body from notes"), R"(é; "${a}" @b@ \n $<c>中)");
    const auto read = co_await db.migration_status(MigrationSet::from_folder(SKERRY_TEST_MIGRATIONS "/"));
    EXPECT_EQ(std::ranges::count(read, MigrationState::kApplied, &MigrationStatus::state), 2);
  });
}

TEST_F(MigrationSetTest, two_targets_keep_their_own_sets_under_one_name) {
  with_database([](Database& db) -> Task<> {
    EXPECT_EQ((co_await db.migration_status(compiled_migrations())).size(), 2U);
    EXPECT_EQ((co_await db.migration_status(neighbour_migrations())).size(), 1U);
    EXPECT_EQ((co_await db.migration_status(declared_migrations())).size(), 1U);
  });
}

TEST_F(MigrationSetTest, under_watch_the_newest_files_wait_for_a_statement) {
  // NOLINTBEGIN(concurrency-mt-unsafe): no runtime is running
  ::setenv(internal::kResetVariable, "start afresh", 1);
  const Defer unset([] { ::unsetenv(internal::kResetVariable); });
  // NOLINTEND(concurrency-mt-unsafe)
  Files files{kTrail, {"2_none.sql", ""}, {"3_a.sql", leave("a")}, {"4_b.sql", "-- soon\n"}, {"5_c.sql", ""}};
  with_database([&files](Database& db) -> Task<> {
    co_await migrate_files(db, files);
    co_await expect_equal(states(db, files), "1 applied;2 applied;3 applied;");
    files[3].content = leave("b");
    co_await migrate_files(db, files);
    co_await expect_equal(trail(db), "ab");
    files[3].content = "";
    co_await expect_error_with("add a new migration, or run `start afresh`", migrate_files(db, files));
    files[3].content = leave("b");
  });
}

TEST_F(MigrationSetTest, a_folder_may_be_a_config_map_but_not_missing_or_empty) {
  const MigrationSet folder = MigrationSet::from_folder(path("m"));
  const auto expect = [&](const char* words) {
    with_database([&](Database& db) { return expect_error_with(words, db.migrate(folder)); });
  };
  expect("cannot read the migrations in");
  std::filesystem::create_directories(path("m/..data"));
  expect("has no migrations");
  std::filesystem::create_symlink("..data/1_trail.sql", path("m/1_trail.sql"));
  expect("m/1_trail.sql");
  std::ofstream(path("m/..data/1_trail.sql")) << kTrail.content;
  expect("success");
  with_database([](Database& db) { return expect_equal(trail(db), ""); });
}

TEST_F(MigrationSetTest, a_failed_file_is_rolled_back_and_names_its_line) {
  with_database([](Database& db) -> Task<> {
    Files files{kTrail, {"2_x.sql", leave("a") + "\n-- why\nselect *\nfrom missing"}, {"3_x.sql", leave("b")}};
    co_await expect_error_with("migration 2 (2_x.sql): rolled back", migrate_files(db, files));
    co_await expect_error_with("line 4: ", migrate_files(db, files));
    co_await expect_equal(states(db, files), "1 applied;2 pending;3 pending;");
    files[1].content = leave("a");
    co_await migrate_files(db, files);
    co_await expect_equal(trail(db), "ab");
  });
}

TEST_F(MigrationSetTest, each_engine_runs_its_own_file_with_semicolons_in_bodies) {
  with_database([](Database& db) -> Task<> {
    co_await migrate_files(
        db,
        {kTrail,
         {"2_x.sql", "create table e (n int); create trigger t after insert on e begin select case when 1 then 2 end;" +
                         leave(";") + "end; insert into e values (1)"},
         {"2_x.mysql.sql",
          "create procedure p() begin select case when true then 2 end;" + leave(";") + "end; call p()"},
         {"2_x.postgres.sql", "create procedure p() begin atomic select case when true then 2 end;" + leave(";") +
                                  "end; do $x$ begin call p(); end $x$; select '{}'::jsonb ? 'k'"}});
    co_await expect_equal(trail(db), ";");
  });
}

TEST_F(MigrationSetTest, a_released_ledger_takes_files_and_timestamps) {
  with_database([](Database& db) -> Task<> {
    co_await db.transaction([](Transaction& tx) -> Task<> {
      co_await tx.script(kTrail.content +
                         "create table skerry_migrations (version integer primary key, name text not null, checksum "
                         "bigint not null, applied_at text not null)");
      co_await tx.execute("insert into skerry_migrations values (1, 'script 1', ?, 'then')", crc32c(kTrail.content));
    });
    const std::vector<Migration> listed{{1, "script 1", kTrail.content}};
    const MigrationFile later{"20240115103000_x.sql", leave("a")};
    co_await db.migrate(MigrationSet::from_files({later}).after(listed));
    co_await migrate_files(db, {kTrail, later});
    co_await db.migrate(listed);
    co_await db.migrate({});
    co_await expect_equal(trail(db), "a");
    co_await expect_error_with("higher version", db.migrate(MigrationSet::from_files({kTrail}).after(listed)));
  });
}

TEST_F(MigrationSetTest, a_baseline_adopts_the_database_of_another_tool) {
  with_database([](Database& db) -> Task<> {
    const auto set = MigrationSet::from_files({kTrail, {"2_x.sql", leave("a")}, {"3_x.sql", leave("b")}});
    co_await expect_error_with("there are none", db.baseline(set, "2"));
    co_await db.transaction(
        [](Transaction& tx) { return tx.script(kTrail.content + "create table goose_db_version (id int)"); });
    co_await expect_error_with("goose_db_version to --migration-baseline", db.migrate(set));
    co_await expect_error_with("no migration has the version '7'", db.baseline(set, "7"));
    for (const char* version : {"0002", "2"}) co_await db.baseline(set, version);
    co_await db.migrate(set);
    co_await expect_equal(trail(db), "b");
  });
}

TEST_F(MigrationSetTest, instances_that_start_together_apply_each_file_once) {
  options_.postgres.max_connections = 1;
  const Files files{kTrail,
                    {"2_x.sqlite.sql", leave("a") + "vacuum"},
                    {"2_x.mysql.sql", "do sleep(0.1); create index i on trail (s(9));" + leave("a")},
                    {"2_x.postgres.sql",
                     "-- no-transaction\nselect pg_sleep(0.1); create index concurrently i on trail (s);" + leave("a")},
                    {"20240115103000_x.sql", leave("b")}};
  with_database([&](Database& db) -> Task<> {
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 5; ++i) {
        scope.go([&]() -> Task<> {
          const auto instance = co_await Database::open(options_);
          co_await migrate_files(*instance, files);
          co_await expect_equal(trail(*instance), "ab");
        });
      }
      co_return;
    });
    co_await expect_equal(trail(db), "ab");
  });
}

TEST_F(MigrationSetTest, a_renumbered_file_does_not_run_again) {
  with_database([](Database& db) -> Task<> {
    const MigrationFile second{"2_x.sql", leave("a")};
    const MigrationFile third{"3_x.sql", leave("a")};
    co_await migrate_files(db, {kTrail, second});
    co_await expect_error_with("3_x.sql has already been applied as 2_x.sql", migrate_files(db, {kTrail, third}));
    co_await migrate_files(db, {kTrail, second, third});
    co_await expect_equal(trail(db), "aa");
  });
}

TEST_F(MigrationSetTest, a_file_that_replaces_the_applied_ones_needs_a_baseline) {
  options_.strict = true;
  with_database([](Database& db) -> Task<> {
    co_await migrate_files(db, {kTrail, {"2_x.sql", leave("a")}});
    const auto set = MigrationSet::from_files(
        {{"3_all.sql", "drop table if exists trail;" + kTrail.content}, {"4_x.sql", leave("b")}});
    co_await expect_error_with("if 3_all.sql replaces them", db.migrate(set));
    co_await db.baseline(set, "3");
    co_await db.migrate(set);
    co_await expect_equal(trail(db), "ab");
  });
}

TEST_F(MigrationSetTest, temporary_tables_and_settings_end_with_their_file) {
  options_.postgres.max_connections = 1;
  with_database([](Database& db) -> Task<> {
    const std::string lax = db.engine() == Engine::kSqlite
                                ? "pragma ignore_check_constraints = on;"
                                : "select set_config('session_replication_role', 'replica', false);";
    const char* checked = db.engine() == Engine::kSqlite ? "check (p > 0)" : "references c";
    Files files{kTrail,
                {"2_x.sql", lax + "create temp table trail (s text unique); create index i on trail (s)"},
                {"3_x.sql", leave("a") + fmt::format("create table c (id int primary key, p int {})", checked)},
                {"4_x.sql", lax + "wrong"}};
    co_await expect_error_with("4_x.sql", migrate_files(db, std::move(files)));
    co_await expect_equal(trail(db), "a");
    co_await expect_error_with("FAILED_PRECONDITION", db.execute("insert into c values (1, 0)"));
  });
}

TEST_F(MigrationSetTest, gooses_statements_need_no_semicolon_and_results_have_no_limit) {
  options_.max_rows = 1;
  with_database([](Database& db) -> Task<> {
    co_await migrate_files(
        db, {kTrail,
             {"2_x.sql", "-- +goose StatementBegin\nselect 1 union select 2\n-- +goose StatementEnd\n" + leave("a")}});
    co_await expect_equal(trail(db), "a");
  });
}

TEST_F(MigrationSetTest, strings_and_remarks_start_no_section) {
  with_database([](Database& db) -> Task<> {
    const std::string text = "\n-- up\n-- down\n;\n-- undo\n";
    co_await migrate_files(db, {kTrail,
                                {"2_x.sql", leave(text)},
                                {"3_x.sql", "-- Rollback:\n-- none\n" + leave("a") + "-- Undo the discount\n" +
                                                leave("b") + "-- Rollback:\n-- none"},
                                {"4_x.sql", "-- +goose Down\n-- up\n" + leave("!")}});
    co_await expect_equal(trail(db), text + "ab");
  });
}

TEST_F(MigrationSetTest, the_history_of_other_tools_asks_for_a_baseline) {
  with_database([](Database& db) -> Task<> {
    for (const char* table : {"_prisma_migrations", "__drizzle_migrations", "schema_version"}) {
      co_await db.execute(fmt::format("create table {} (id int)", table));
      co_await expect_error_with(table, migrate_files(db, {kTrail}));
      co_await db.execute(fmt::format("drop table {}", table));
    }
  });
}

TEST_F(MigrationSetTest, an_instance_with_nothing_to_apply_does_not_wait_for_the_lock) {
  with_database([this](Database& db) -> Task<> {
    co_await migrate_files(db, {kTrail});
    co_await db.fill_once("long", [this](Transaction&) -> Task<> {
      const auto old = co_await Database::open(options_);
      co_await old->migrate(MigrationSet::from_files({kTrail}).timeout(std::chrono::seconds(1)));
    });
  });
}

TEST_F(MigrationSetTest, a_fill_that_is_done_does_not_wait_for_the_lock) {
  with_database([this](Database& db) -> Task<> {
    const auto seed = [](Transaction& tx) { return tx.script("create table seeds (n int)"); };
    co_await db.fill_once("seed", seed);
    co_await db.fill_once("long", [&](Transaction&) -> Task<> {
      const auto old = co_await Database::open(options_);
      const bool ran = co_await with_timeout(std::chrono::seconds(30), old->fill_once("seed", seed));
      EXPECT_FALSE(ran);
    });
  });
}

TEST_F(MigrationSetOnPostgres, a_renumbered_file_does_not_repeat_its_first_half) {
  with_database([](Database& db) -> Task<> {
    const std::string half = "-- no-transaction\n" + leave("a");
    co_await expect_error_with("stopped at line 3", migrate_files(db, {kTrail, {"2_x.sql", half + "wrong"}}));
    co_await expect_error_with("statement in line 2", migrate_files(db, {kTrail, {"3_x.sql", half + leave("b")}}));
    co_await migrate_files(db, {kTrail, {"3_x.sql", leave("b")}});
    co_await expect_equal(trail(db), "ab");
  });
}

TEST_F(MigrationSetOnPostgres, a_reset_search_path_leads_to_the_own_schema) {
  with_database([](Database& db) -> Task<> {
    std::string script;
    for (const char* reset : {"reset search_path;", "RESET ALL;", "set search_path to default;"})
      script += fmt::format("set search_path = public; {} {}", reset, leave("a"));
    co_await migrate_files(db, {kTrail, {"2_x.sql", script}, {"3_x.sql", "-- no-transaction\n" + script}});
    co_await expect_equal(trail(db), "aaaaaa");
  });
}

TEST_F(MigrationSetOnPostgres, the_server_watches_for_the_death_of_a_migrating_instance) {
  with_database([](Database& db) -> Task<> {
    co_await migrate_files(
        db, {kTrail, {"2_x.sql", "update trail set s = current_setting('client_connection_check_interval')"}});
    co_await expect_equal(trail(db), "1s");
  });
}

TEST(MigrationScript, a_transaction_leaves_no_setting_to_a_pooler) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"SET role r", "set local role r"},
      {"begin; set session a = 1; select 1; commit", "set local a = 1"},
      {"set local a = 1", "set local a = 1"},
      {"set session authorization r", "set local session authorization r"},
      {"set session.id = 1", "set local session.id = 1"},
      {"set constraints all deferred", "set constraints all deferred"},
      {"select set_config('a', f(1, false), false), f(1, false)",
       "select set_config('a', f(1, false), true), f(1, false)"}};
  for (const auto& [written, sent] : cases) {
    auto statements = internal::split_script(written, Engine::kPostgres).value();
    internal::scope_settings(statements, true, "shop");
    EXPECT_EQ(statements.at(0).sql, sent);
  }
}

TEST_F(MigrationSetOnSqlite, the_output_of_sqlite3_is_a_first_migration) {
  with_database([](Database& db) -> Task<> {
    co_await migrate_files(
        db, {{"1_schema.sql",
              "CREATE TABLE a(id integer primary key autoincrement); CREATE TABLE sqlite_sequence(name,seq);"},
             {"2_dump.sql",
              "PRAGMA writable_schema=ON; INSERT INTO sqlite_schema VALUES('view','v','v',0,'CREATE VIEW v AS SELECT "
              "7'); PRAGMA writable_schema=OFF;"},
             {"3_x.sql", "insert into a select * from v"}});
    co_await expect_equal(db.one<int>("select seq from sqlite_sequence"), 7);
  });
}

TEST_F(MigrationSetOnSqlite, a_rebuild_that_was_written_for_no_transaction_keeps_child_rows) {
  with_database([](Database& db) -> Task<> {
    co_await migrate_files(db, {{"1_x.sql",
                                 "create table p (id integer primary key); create table c (p references p on delete "
                                 "cascade); insert into p values (1); insert into c values (1)"},
                                {"2_x.sql",
                                 "-- no-transaction\npragma foreign_keys=off; begin transaction; create table n (id "
                                 "integer primary key); insert into n select * from p; drop table p; alter table n "
                                 "rename to p; commit; pragma foreign_keys=on; vacuum"}});
    co_await expect_equal(db.exactly_one<int>("select count(*) from c"), 1);
    co_await expect_equal(db.exactly_one<int>("pragma freelist_count"), 0);
  });
}

TEST_F(MigrationSetOnPostgres, a_file_can_use_what_must_be_committed_first) {
  with_database([](Database& db) -> Task<> {
    Files files{kTrail,
                {"2_x.sql", "create type state as enum ('new')"},
                {"3_x.sql", "alter type state add value 'paid'"},
                {"4_x.sql", "create table o (s state default 'paid')"},
                {"5_x.sql", "create index concurrently on o (s)"},
                {"6_x.sql", leave("a") + "do $$ begin " + leave("b") + "commit; end $$"}};
    co_await expect_error_with("line 2 needs `-- no-transaction`", migrate_files(db, files));
    files.back().content.insert(0, "-- +goose NO TRANSACTION\n");
    co_await migrate_files(db, files);
    co_await expect_equal(trail(db), "ab");
  });
}

TEST_F(MigrationSetOnPostgres, a_file_without_a_transaction_continues_where_it_stopped) {
  with_database([](Database& db) -> Task<> {
    const std::string rest =
        "create table d as select 1 as n from generate_series(1, 2); set my.mark = 'c';\n"
        "create unique index concurrently if not exists \"One\" on d (n);\nbegin;" +
        leave("b") +
        "select 1 / count(*) from d; commit; update trail set s = s || current_setting('my.mark'); set search_path = "
        "''";
    const Files files{kTrail, {"2_x.sql", "-- no-transaction\n" + leave("a") + rest}};
    co_await expect_error_with("stopped at line 4", migrate_files(db, files));
    co_await expect_equal(states(db, files), "1 applied;2 partial;");
    const char* indexes = "select indisvalid from pg_index where indrelid = 'd'::regclass";
    co_await expect_equal(db.one<bool>(indexes), std::nullopt);
    co_await expect_error_with("up to number 3 were changed",
                               migrate_files(db, {kTrail, {"2_x.sql", leave("z") + rest}}));
    co_await db.execute("delete from d");
    co_await expect_error_with("stopped at line 5", migrate_files(db, files));
    co_await db.execute("insert into d values (1)");
    co_await migrate_files(db, files);
    co_await expect_equal(trail(db), "abc");
    co_await expect_equal(db.one<bool>(indexes), true);
  });
}

TEST_F(MigrationSetOnPostgres, a_permanent_table_does_not_stand_in_for_a_lost_temporary_one) {
  with_database([](Database& db) -> Task<> {
    const std::string copy = "create temp table trail as select * from trail;";
    const auto migrate = [&](const std::string& middle) {
      return migrate_files(
          db, {kTrail, {"2_x.sql", fmt::format("-- no-transaction\n{}\n{}\ndrop table Trail;", copy, middle)}});
    };
    co_await expect_error_with("stopped at line 3", migrate("wrong;"));
    co_await expect_error_with("line 4 would use the permanent one", migrate("select 1;"));
    co_await expect_error_with("syntax error", migrate(copy + "drop table trail; wrong;"));
    co_await migrate(copy + "drop table trail;" + leave("a") + copy);
    co_await expect_equal(trail(db), "a");
  });
}

TEST_F(MigrationSetOnPostgres, a_file_without_a_transaction_keeps_its_role_and_local_settings) {
  with_database([](Database& db) -> Task<> {
    co_await migrate_files(db, {kTrail, {"2_x.sql", R"(-- no-transaction
        set local lock_timeout = '5s';
        begin; set local lock_timeout = '7s'; select 1; commit;
        set role pg_monitor;
        select set_config('my.role', current_user, false);
        reset role;
        update trail set s = current_setting('lock_timeout') || current_setting('my.role');
        set role pg_monitor;)"}});
    co_await expect_equal(trail(db), "5spg_monitor");
  });
}

TEST_F(MigrationSetOnPostgres, a_failed_procedure_reports_that_its_commits_stay) {
  with_database([](Database& db) -> Task<> {
    const std::string script = "-- no-transaction\ndo $$ begin " + leave("a") + "commit; raise 'no'; end $$";
    co_await expect_error_with("has committed stays", migrate_files(db, {kTrail, {"2_x.sql", script}}));
    co_await expect_equal(trail(db), "a");
  });
}

TEST_F(MigrationSetOnPostgres, a_fresh_start_beside_another_tools_schema_is_logged) {
  options_ = {.url = PostgresServer::shared().create_database(), .schema = "shop"};
  with_database([this](Database& db) -> Task<> {
    co_await db.execute("create table public.flyway_schema_history ()");
    for (const bool is_fresh : {true, false}) {
      co_await migrate_files(db, {kTrail});
      EXPECT_EQ(log_.take().contains("flyway_schema_history"), is_fresh);
    }
  });
}

TEST_F(MigrationSetOnPostgres, files_that_another_tool_applied_to_public_do_not_run_again) {
  options_ = {.url = PostgresServer::shared().create_database(), .schema = "shop"};
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create table public.goose_db_version ()");
    co_await db.execute("create table public.t (id int primary key)");
    for (const char* script :
         {"drop table if exists public.t; create table public.T ()", R"(create table if not exists "public"."t" ())"})
      co_await expect_error_with("has already created public.", migrate_files(db, {kTrail, {"2_x.sql", script}}));
    co_await migrate_files(db, {{"1_x.sql", "create table public.u (id int references public.t (id))"}});
  });
}

TEST_F(MigrationSetOnPostgres, an_interrupted_index_is_built_again) {
  with_database([](Database& db) -> Task<> {
    const Files files{kTrail, {"2_x.sql", "create index concurrently if not exists i on trail (s)"}};
    co_await migrate_files(db, {kTrail});
    co_await db.transaction([&](Transaction& tx) -> Task<> {
      co_await tx.script(leave("a"));  // the build waits for this transaction
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&] { return expect_error_with("stopped at line 1", migrate_files(db, files)); });
        co_await until_found(db,
                             "select pg_terminate_backend(pid) from pg_stat_activity where query like 'create index%' "
                             "and wait_event_type = 'Lock'");
      });
    });
    const char* valid = "select indisvalid from pg_index where indrelid = 'trail'::regclass";
    co_await expect_equal(db.one<bool>(valid), false);
    co_await migrate_files(db, files);
    co_await expect_equal(db.one<bool>(valid), true);
  });
}

TEST_F(MigrationSetOnPostgres, the_output_of_pg_dump_is_a_first_migration) {
  for (const char* schema : {"shop", ""}) {
    options_ = {.url = PostgresServer::shared().create_database(), .schema = schema};
    with_database([](Database& db) {
      return db.migrate({{1, "old",
                          "create table t (id serial primary key, n int); comment on table t is 'a;b'; create function "
                          "f() returns trigger language plpgsql as $$ begin new.n := 7; return new; end $$; create "
                          "trigger g before insert on t for each row execute function f()"}});
    });
    const std::string whole = PostgresServer::dump(options_.url, "none");
    const std::string dump = PostgresServer::dump(options_.url, "*.skerry_*");
    options_.url = PostgresServer::shared().create_database();
    with_database([&](Database& db) -> Task<> {
      co_await expect_error_with("--exclude-table", migrate_files(db, {{"1_dump.sql", whole}}));
      co_await migrate_files(db, {{"1_dump.sql", dump}, {"2_x.sql", "insert into t default values"}});
      co_await expect_equal(db.exactly_one<int>("select n from t"), 7);
      co_await expect_equal(db.exactly_one<std::string>("show row_security"), "on");
    });
  }
}

}  // namespace
}  // namespace skerry::sql
