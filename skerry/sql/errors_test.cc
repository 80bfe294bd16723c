// SPDX-License-Identifier: Apache-2.0
//
// What a server may tell its clients about an error, and SQLite without a temporary directory.
#include <sqlite3.h>

#include <cerrno>
#include <filesystem>
#include <source_location>
#include <string>
#include <string_view>

#include "skerry/sql/database.h"
#include "skerry/sql/testing/helpers.h"
#include "skerry/sql/testing/marks.h"

namespace skerry::sql {
namespace {

class ErrorsTest : public SqlTest {};

template <class T>
Task<> expect_mark(std::string mark, Task<T> task, std::source_location where = std::source_location::current()) {
  const Result<T> result = co_await task.result();
  EXPECT_EQ(result ? "no error" : mark_of(result.error()), mark) << "at line " << where.line();
}

TEST_F(ErrorsTest, a_violated_key_is_private_but_not_the_servers_fault) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("create table child (k references t deferrable initially deferred)");
    co_await db.execute("insert into t values ('a', 1)");
    co_await db.execute("create table holder (k references t on delete restrict)");
    co_await db.execute("insert into holder values ('a')");
    co_await expect_mark("private", db.execute("delete from t"));
    const char* duplicate = "insert into t values ('a', 1)";
    co_await expect_mark("private", db.execute(duplicate));
    co_await expect_mark("fault", db.query("update t set v = -1 returning v"));
    co_await expect_mark("private", db.batch({{duplicate}}));
    co_await expect_mark("private", db.transaction([&](Transaction& tx) -> Task<> {
      co_await expect_mark("private", tx.execute(duplicate));
      co_await expect_mark("private", tx.query(duplicate));
      co_await expect_mark("private", tx.script(duplicate));
      co_await expect_mark("private", tx.batch({{duplicate}}));
      co_await expect_mark("private", tx.execute_each(duplicate, {values()}));
      co_await expect_mark("private", tx.copy_rows("t", {"k"}, {values("a")}));
      co_await tx.execute("insert into child values ('fails at the commit')");
    }));
  }));
}

TEST_F(ErrorsTest, no_write_is_confirmed_after_the_file_was_replaced) {
  expect_ran(with_table([this](Database& db) -> Task<> {
    std::filesystem::copy_file(path(), path("backup"));
    std::filesystem::rename(path("backup"), path());
    co_await expect_mark("fault", db.execute("insert into t values ('a', 1)"));
  }));
}

TEST_F(ErrorsTest, mistakes_and_missing_resources_are_the_servers_fault) {
  expect_ran(with_table([this](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('a', 1), ('b', 2)");
    co_await expect_mark("fault", db.query("select * from missing"));
    co_await expect_mark("fault", db.one("select * from t"));
    co_await expect_mark("fault", db.query<int>("select * from t"));
    co_await expect_mark("fault", db.query<int>("select k from t"));
    co_await expect_mark("fault", db.query("select 1 in (2, ?)", std::vector<int>{1}));
    co_await expect_mark("fault", db.notify("a"));
    co_await expect_mark("fault", db.listen({"a"}));
    co_await expect_mark("fault", db.reconfigure({.url = "postgres://"}));
    co_await expect_mark("fault", db.migrate({{1, "a", "update t set v = -1"}}));
    co_await expect_mark("fault", db.transaction([](Transaction& tx) { return tx.copy_rows("t", {"k"}, {values()}); }));
    co_await expect_mark("fault", db.transaction([](Transaction& tx) { return tx.copy_in("", {}); }));
    co_await expect_mark("fault", Database::open({.path = path("no/such.db")}));
    const auto closed = Database::create({.path = path()});
    co_await expect_mark("fault", closed->query("select 1"));
    co_await db.execute("pragma max_page_count = 20");
    co_await expect_mark("fault", db.execute("insert into t values (?, 1)", std::string(200'000, 'x')));
    EXPECT_EQ(mark_of((co_await db.one("select 1"))->get<int>("missing").error()), "fault");
  }));
}

TEST_F(ErrorsTest, the_services_own_errors_stay_public_but_a_triggers_do_not) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("create trigger closed before insert on t begin select raise(abort, 'we are closed'); end");
    co_await expect_mark("fault", db.execute("insert into t values ('a', 1)"));
    co_await expect_mark("public", db.transaction([](Transaction& tx) {
      return tx.savepoint([]() -> Task<> { co_await Error::not_found("no such order"); });
    }));
  }));
}

TEST_F(ErrorsTest, a_file_error_names_its_cause) {
  const auto opened = run([this]() -> Task<> { co_await Database::open({.path = path("no/such.db")}); });
  EXPECT_TRUE(opened.error().message().contains("(extended code 14: No such file")) << opened.error().message();
}

TEST_F(ErrorsTest, temporary_files_go_beside_the_database_if_no_other_directory_is_writable) {
  const int succeeded = run_in_processes(1, [this] {
    static const std::string kWritable = std::filesystem::canonical(path(".")).string();
    int (*const refuse_writes)(const char*, int) = [](const char* file, int mode) {
      errno = EROFS;
      return (mode & W_OK) != 0 && !std::string_view(file).starts_with(kWritable) ? -1 : ::access(file, mode);
    };
    sqlite3_vfs* files = sqlite3_vfs_find(nullptr);
    if (files->xSetSystemCall(files, "access", reinterpret_cast<sqlite3_syscall_ptr>(refuse_writes)) != SQLITE_OK)
      return false;
    return with_table([](Database& db) -> Task<> {
             co_await db.execute(
                 "with recursive n(i) as (select 1 union all select i + 1 from n where i < 500) "
                 "insert into t select format('%0900d', i), i from n");
             co_await db.execute("update t set v = v + 1");
           })
        .has_value();
  });
  EXPECT_EQ(succeeded, 1);
}

}  // namespace
}  // namespace skerry::sql
