// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/disk/temporary_directory.h"
#include "skerry/service/internal/embedding.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

namespace skerry {
namespace {

class MigrationFlags : public ::testing::Test {
 protected:
  /// Returns the exit code, then "started" if the start hooks ran, or the error.
  std::string run(std::vector<std::string> arguments, const std::function<void(Service&)>& set_up = [](Service&) {}) {
    std::string outcome;
    Service app("test", internal::Embedding{std::move(arguments), environment_,
                                            [&](const Error& error) { outcome += " " + error.message(); }});
    app.database(sql::MigrationSet::from_files(files_));
    app.database({"create table a (n int)"});
    set_up(app);
    app.on_start([&]() -> Task<> {
      outcome += " started";
      app.stop();
      co_return;
    });
    ::testing::internal::CaptureStdout();
    const int exit_code = app.run();
    output_ = ::testing::internal::GetCapturedStdout();
    return std::to_string(exit_code) + outcome;
  }

  disk::TemporaryDirectory directory_;
  std::map<std::string, std::string> environment_{{"SKERRY_DATA", directory_.path("data")},
                                                  {"SKERRY_ETCD", "none"},
                                                  {"SKERRY_KAFKA", "none"},
                                                  {"OTEL_EXPORTER_OTLP_ENDPOINT", "none"}};
  std::vector<sql::MigrationFile> files_{{"2_b.sql", "create table b as select * from a"}};
  std::string output_;
};

TEST_F(MigrationFlags, migrations_run_apart_from_the_start) {
  environment_["SKERRY_NO_MIGRATE"] = "true";
  EXPECT_EQ(run({}),
            "1 --no-migrate: migration 1 (script 1) has not been applied; run the service with --migrate-only first");
  EXPECT_EQ(run({"--migration-status"}), "3");
  EXPECT_EQ(output_,
            "VERSION  STATE    NAME      APPLIED\n1        pending  script 1  -\n2        pending  2_b.sql   -\n");
  EXPECT_EQ(run({"--migrate-only"}), "0");
  EXPECT_EQ(run({"--migration-status"}), "0");
  EXPECT_EQ(run({}), "0 started");
  files_[0].content += " where n > 0";
  EXPECT_TRUE(run({}).contains("(2_b.sql) was changed"));
  files_.clear();
  EXPECT_EQ(run({}), "0 started");
}

TEST_F(MigrationFlags, a_baseline_passes_a_migration_that_was_made_by_hand) {
  EXPECT_EQ(run({}), "0 started");
  files_.push_back({"3_again.sql", "create table b (n int)"});
  EXPECT_TRUE(run({"--migrate-only"}).starts_with("1 migration 3 (3_again.sql): rolled back"));
  EXPECT_TRUE(run({"--migration-baseline="}).starts_with("1 no migration has the version ''"));
  EXPECT_EQ(run({"--migration-baseline", "3"}), "0");
  EXPECT_EQ(run({"--no-migrate"}), "0 started");
}

TEST_F(MigrationFlags, a_command_needs_only_the_database_and_a_valid_command_line) {
  EXPECT_TRUE(run({"--migrate-only", "--databse", "x"}).starts_with("2 "));
  EXPECT_TRUE(run({"--migrate-only", "--workers", "x"}).starts_with("2 --workers"));
  EXPECT_TRUE(run({"--migrate-only"}, [](Service& app) {
                app.database(sql::MigrationSet::from_files({}));
              }).starts_with("2 database() got a second"));
  EXPECT_FALSE(std::filesystem::exists(directory_.path("data")));
  environment_["SKERRY_TLS_CA"] = directory_.path("missing.pem");
  EXPECT_TRUE(run({}).starts_with("2 "));
  EXPECT_EQ(run({"--migrate-only"}), "0");
}

TEST_F(MigrationFlags, an_interrupted_command_fails) {
  EXPECT_TRUE(run({"--migrate-only"}, [](Service& app) { app.stop(); }).starts_with("1 interrupted"));
}

TEST_F(MigrationFlags, a_programs_own_flag_keeps_its_meaning) {
  EXPECT_EQ(run({"--migrate-only"}, [](Service& app) { EXPECT_TRUE(app.flag("--migrate-only", false, "")); }),
            "0 started");
}

}  // namespace
}  // namespace skerry
