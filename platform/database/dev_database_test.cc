// SPDX-License-Identifier: Apache-2.0
#include "platform/database/dev_database.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <string>

#include "platform/backup/data_identity.h"
#include "platform/backup/store_id.h"
#include "platform/project/project_file.h"
#include "skerry/async/runtime.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/sql/database.h"

namespace skerry::platform::database {
namespace {

class FindDevDatabase : public testing::Test {
 protected:
  void write(const std::string& name) {
    std::filesystem::create_directories((folder_.path() / name).parent_path());
    std::ofstream(folder_.path(name)) << "data";
  }

  void configure(const std::string& database, const Environment& inherited = {}) {
    DevOptions options;
    options.data = folder_.path("data");
    settings_ =
        combine_settings(
            parse_project_file(fmt::format("platform: {{database: '{}'}}\nservices: [{{name: todo, program: a}}, "
                                           "{{name: next, program: a, release_of: todo}}, {{name: mail, program: b}}]",
                                           database)),
            options, inherited)
            .value();
  }

  void run_on(const std::string& database, const std::set<std::string>& commands = {"dev"},
              const Environment& inherited = {}) {
    configure(database, inherited);
    std::filesystem::create_directories(settings_.data);
    ASSERT_TRUE(backup::write_identity(
        settings_.data, {.id = "a", .stores = backup::observe_stores(settings_, {}), .commands = commands}));
  }

  std::string find(const std::string& schema = {}) {
    const Result<DevDatabase> found = find_dev_database(settings_, "todo", schema);
    if (!found) return found.error().message();
    return fmt::format("{}, {}, of {}; others: {}", found->text(), found->is_own ? "own" : "chosen",
                       fmt::join(found->users, " "), fmt::join(found->other_services, " "));
  }

  disk::TemporaryDirectory folder_;
  DevSettings settings_;
};

TEST_F(FindDevDatabase, a_schema_is_the_services_own_unless_a_setting_names_it) {
  run_on("postgres://localhost/shop");
  EXPECT_EQ(find(), "the schema todo of PostgreSQL at 127.0.0.1/shop, own, of todo next; others: ");
  EXPECT_EQ(find("mail"), "the schema mail of PostgreSQL at 127.0.0.1/shop, chosen, of todo next mail; others: mail");
  run_on("postgres://localhost/shop?options=-c%20search_path%3DAll,public");
  EXPECT_EQ(find(), "the schema all of PostgreSQL at 127.0.0.1/shop, chosen, of todo next mail; others: mail");
  run_on("mysql://[::1]?database-prefix=shop_");
  EXPECT_EQ(find(), "the database shop_todo of MySQL at [::1], own, of todo next; others: ");
  run_on("mysql://127.0.0.1:3307/crm");
  EXPECT_EQ(find(), "the database crm of MySQL at 127.0.0.1:3307, chosen, of todo next mail; others: mail");
}

TEST_F(FindDevDatabase, a_server_that_may_be_elsewhere_is_production) {
  for (const char* url : {"postgres://db/x", "postgres://localhost,db/x", "postgres://127.example/x",
                          "postgres://localhost/x?hostaddr=192.0.2.1", "postgres://localhost/x?host=db",
                          "postgres:///x?service=live", "mysql://localhost.example", "mysql://[2001:db8::1]"}) {
    run_on(url);
    EXPECT_TRUE(find().contains("may be on another machine")) << url;
  }
  for (const char* variable : {"PGHOST", "PGHOSTADDR", "PGSERVICE"}) {
    run_on("postgres:///x", {"dev"}, {{variable, "192.0.2.1"}});
    EXPECT_TRUE(find().contains("may be on another machine")) << variable;
  }
  for (const char* url : {"postgres:///x", "postgres:///x?port=1", "postgres://%2Frun/x", "mysql://?socket=/run/db"}) {
    run_on(url);
    EXPECT_TRUE(find().contains(", own,")) << url;
  }
}

TEST_F(FindDevDatabase, only_skerry_dev_may_have_used_the_data) {
  configure("");
  write("data/services/todo/todo.db");
  EXPECT_TRUE(find().starts_with("nothing shows that"));
  run_on("", {});
  EXPECT_TRUE(find().starts_with("nothing shows that"));
  run_on("", {"dev", "run"});
  EXPECT_TRUE(find().starts_with("skerry run has used"));
  run_on("");
  EXPECT_TRUE(find().ends_with("todo.db, own, of todo next; others: ")) << find();
  write("data/etcd/.skerry-id");
  EXPECT_TRUE(find().starts_with("skerry run has used"));
}

TEST_F(FindDevDatabase, a_file_in_the_data_of_skerry_run_is_production) {
  write("live/services/todo/todo.db");
  run_on("", {"dev"}, {{"SKERRY_DATABASE", folder_.path("live/services/todo/todo.db")}});
  EXPECT_TRUE(find().contains("todo.db, chosen,")) << find();
  ASSERT_TRUE(backup::write_identity(folder_.path("live"), {.commands = {"run"}}));
  EXPECT_TRUE(find().starts_with("skerry run has used"));
}

TEST_F(FindDevDatabase, a_file_elsewhere_that_skerry_run_has_marked_is_production) {
  const std::string file = folder_.path("todo.db");
  ASSERT_TRUE(Runtime({.workers = 1}).run([&]() -> Task<> {
    const auto db = co_await sql::Database::open({.path = file});
    co_await db->execute("create table todos (id integer)");
  }));
  ASSERT_NE(backup::give_store_id(file), "");
  run_on("", {"dev"}, {{"SKERRY_DATABASE", file}});
  EXPECT_TRUE(find().starts_with("skerry run has used")) << find();
}

TEST_F(FindDevDatabase, another_system_may_reach_the_database_by_another_address) {
  const auto may_be_same = [this](const std::string& ours, const std::string& theirs) {
    configure(theirs);
    const backup::StoreMap stores = backup::observe_stores(settings_, {});
    run_on(ours);
    return may_use(find_dev_database(settings_, "todo").value(), folder_.path("live"), stores);
  };
  EXPECT_TRUE(may_be_same("postgres://127.0.0.1:6000/x", "postgres:///x?host=/run/pg&port=6000"));
  EXPECT_TRUE(may_be_same("postgres:///x", "postgres://[::1]/x"));
  EXPECT_TRUE(may_be_same("postgres://localhost/x", "postgres://[::1]:5432/x"));
  EXPECT_TRUE(may_be_same("mysql://127.0.0.1:6000?database-prefix=a_", "mysql://?database-prefix=a_&socket=/run/db"));
  EXPECT_TRUE(may_be_same("mysql://127.0.0.1?database-prefix=a_", "mysql://127.0.0.1/a_todo"));
  EXPECT_FALSE(may_be_same("mysql://127.0.0.1?database-prefix=a_", "mysql://127.0.0.1?database-prefix=b_"));
  EXPECT_FALSE(may_be_same("postgres://localhost/x", "postgres://localhost/y"));
  EXPECT_FALSE(may_be_same("postgres://localhost/x", "postgres://localhost:6000/x"));
  EXPECT_FALSE(may_be_same("postgres://localhost/x", "postgres://db/x"));
}

TEST_F(FindDevDatabase, another_system_may_reach_the_file_by_a_link) {
  write("todo.db");
  std::filesystem::create_hard_link(folder_.path("todo.db"), folder_.path("link.db"));
  const DevDatabase file{.service = "todo", .file = folder_.path("todo.db")};
  EXPECT_TRUE(may_use(file, "/live", {{"the database of a", {.name = folder_.path("link.db")}}}));
  EXPECT_FALSE(may_use(file, "/live", {{"the database of a", {.name = "todo.db"}}}));
}

TEST_F(FindDevDatabase, the_settings_must_lead_where_the_service_has_last_run) {
  run_on("postgres://localhost/shop");
  for (const char* other : {"postgres://localhost/other", ""}) {
    configure(other);
    EXPECT_TRUE(find().starts_with("todo has last run on PostgreSQL at 127.0.0.1/shop, but")) << other;
  }
}

}  // namespace
}  // namespace skerry::platform::database
