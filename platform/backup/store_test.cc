// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/store.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <fstream>

#include "platform/backup/store_id.h"
#include "platform/supervisor/dev_settings.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::backup {
namespace {

bool is_same_address(std::string_view one, std::string_view other) {
  return is_same_server(server_store("S", one), server_store("S", other));
}

TEST(Store, holds_no_credentials) {
  for (const char* url : {"postgres://u:secret@db/shop", "postgres://u:se/cr?et@db/shop?sslmode=require",
                          "postgres://u:se@cret@db:5432/shop", "postgres://db/shop?password=se@cret",
                          "postgres:///?host=db&password=secret&dbname=shop", "postgres://u:se?cr=et@db/shop",
                          "postgres://?host=db&password=se@cret&dbname=shop", "postgres://u:secret@db/shop?user=a@b"})
    EXPECT_EQ(server_store("S", url).text(), "S at db/shop") << url;
}

TEST(Store, stays_the_same_with_other_credentials_options_or_further_hosts) {
  EXPECT_TRUE(is_same_address("postgres://a:1@localhost/shop", "postgresql://b:2@127.0.0.1:5432/shop?sslmode=require"));
  EXPECT_TRUE(is_same_address("postgres://a,b/shop", "postgres://c,B/shop"));
  EXPECT_TRUE(is_same_address("a:9092, b:9092", "b"));
  EXPECT_TRUE(is_same_address("http://a:2379/,http://b:2379", "https://b:2379"));
}

TEST(Store, reads_a_postgres_address_as_libpq_does) {
  const auto text = [](const char* url) { return server_store("PostgreSQL", url).text(); };
  EXPECT_EQ(text("postgres://ada:secret@db?port=5432"), "PostgreSQL at db/ada");
  EXPECT_EQ(text("postgres:///shop?host=db&port=5433"), text("postgres://db:5433/shop"));
  EXPECT_EQ(text("postgres://db/a?options=-csearch_path%3Db%20-cstatement_timeout%3D9"),
            "PostgreSQL at db/a?search_path=b");
  EXPECT_EQ(server_store("PostgreSQL", "postgres://ada@", {{"PGHOST", "db"}, {"PGDATABASE", "shop"}}).text(),
            "PostgreSQL at db/shop");
}

TEST(Store, differs_by_host_port_database_and_schema) {
  for (const char* url : {"x://b/shop", "x://a:5433/shop", "x://a/test", "x://a/shop?options=-csearch_path%3Dold",
                          "x://a/shop?database-prefix=test_"})
    EXPECT_FALSE(is_same_address("x://a/shop", url)) << url;
}

TEST(Store, a_program_that_replaces_another_may_be_a_renaming_unless_it_keeps_the_data_name) {
  StoreMap known{{"the database of ledger", {.engine = "PostgreSQL", .holds_data = true}},
                 {"the folder of ledger", {.name = "services/ledger"}}};
  DevSettings settings;
  ServiceEntry& service = settings.project.services.emplace_back();
  service.name = service.program = "books";
  ASSERT_EQ(find_renamings(settings, known).size(), 1U);
  EXPECT_TRUE(find_renamings(settings, known).front().contains("`data_name: ledger`"));
  // Without a database, it still has a consumer group.
  known["the database of ledger"] = {.name = "services/ledger/ledger.db"};
  EXPECT_TRUE(find_renamings(settings, known).empty());
  settings.options.is_production = true;
  EXPECT_EQ(find_renamings(settings, known).size(), 1U);
  service.data_name = "ledger";
  EXPECT_TRUE(find_renamings(settings, known).empty());
}

TEST(Store, the_next_program_after_a_removal_may_be_a_renaming) {
  const auto after = [](const StoreMap& known, StoreMap found) {
    carry_over("/nonexistent", known, found);
    return found;
  };
  const auto stores_named = [](const std::string& name) {
    return StoreMap{{kDatabaseRole + name, {.name = "services/" + name + "/data.db"}},
                    {kFolderRole + name, {.name = "services/" + name}}};
  };
  DevSettings settings;
  settings.options.is_production = true;
  ServiceEntry& service = settings.project.services.emplace_back();
  service.name = service.program = "books";
  const StoreMap removed = after(after(stores_named("ledger"), {}), {});
  EXPECT_EQ(find_renamings(settings, removed).size(), 1U);
  EXPECT_FALSE(after(removed, stores_named("mail")).contains("the database of ledger"));
  service.data_name = "ledger";
  EXPECT_TRUE(find_renamings(settings, removed).empty());
}

TEST(Store, is_not_missing_while_no_descriptor_is_free) {
  const disk::TemporaryDirectory data;
  std::filesystem::create_directory(data.path() / "etcd");
  std::ofstream(data.path() / "etcd/log") << "records";
  const Store known{.name = "etcd", .id = give_store_id(data.path() / "etcd"), .holds_data = true};
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit none{.rlim_cur = 0, .rlim_max = usual.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  const std::string loss = loss_of(data.path(), "the registry", known);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
  EXPECT_EQ(loss, "");
  std::filesystem::remove_all(data.path() / "etcd");
  EXPECT_EQ(loss_of(data.path(), "the registry", known), "is missing");
}

}  // namespace
}  // namespace skerry::platform::backup
