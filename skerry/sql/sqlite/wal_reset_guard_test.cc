// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <filesystem>
#include <functional>
#include <utility>

#include "skerry/disk/temporary_directory.h"
#include "skerry/sql/sqlite/connection.h"

namespace skerry::sql {
namespace {

// Between reading the log's header and using it, a checkpoint calls xUnfetch. The fixture's VFS commits there.
class WalResetRace : public ::testing::Test {
 protected:
  // Runs a statement on one connection. Returns the number that it selects, or -1 if there is none.
  using Ask = std::function<std::int64_t(const char*)>;

  WalResetRace() {
    system_vfs_ = sqlite3_vfs_find(nullptr);
    vfs_ = *system_vfs_;
    vfs_.zName = "racing";
    vfs_.xOpen = [](sqlite3_vfs*, const char* name, sqlite3_file* file, int flags, int* out_flags) {
      const int code = system_vfs_->xOpen(system_vfs_, name, file, flags, out_flags);
      if (code != SQLITE_OK || (flags & SQLITE_OPEN_MAIN_DB) == 0) return code;
      static sqlite3_io_methods methods = *file->pMethods;
      methods.xUnfetch = [](sqlite3_file*, sqlite3_int64, void*) {
        if (in_checkpoint_) std::exchange(in_checkpoint_, nullptr)();
        return SQLITE_OK;
      };
      file->pMethods = &methods;
      return code;
    };
    sqlite3_vfs_register(&vfs_, 1);
  }
  ~WalResetRace() override { sqlite3_vfs_unregister(&vfs_); }

  Ask ours(bool read_only = false) const {
    const std::shared_ptr<internal::Connection> connection =
        internal::Connection::open({.path = path_, .read_only = read_only, .busy_limit = {}, .max_rows = 1}).value();
    return [connection](const char* sql) -> std::int64_t {
      const auto answer = connection->run(sql, {}, internal::Connection::Deadline::max());
      EXPECT_TRUE(answer) << sql << ": " << answer.error().to_string();
      return answer && !answer->rows.empty() ? answer->rows.front().as<std::int64_t>().value_or(-1) : -1;
    };
  }

  Ask foreign() const {
    sqlite3* handle = nullptr;
    EXPECT_EQ(sqlite3_open(path_.c_str(), &handle), SQLITE_OK);
    return [connection = std::shared_ptr<sqlite3>(handle, sqlite3_close)](const char* sql) {
      sqlite3_stmt* statement = nullptr;
      sqlite3_prepare_v2(connection.get(), sql, -1, &statement, nullptr);
      const std::int64_t number = sqlite3_step(statement) == SQLITE_ROW ? sqlite3_column_int64(statement, 0) : -1;
      sqlite3_finalize(statement);
      return number;
    };
  }

  // Leaves a log that is copied completely, and that the checkpointer has not seen.
  void prepare(const Ask& checkpointer, const Ask& writer) const {
    const Ask setup = ours();
    for (const char* sql : {"create table filler (b)", "create table early (n)", "create table late (n)"}) setup(sql);
    checkpointer("select count(*) from filler");
    setup("pragma wal_checkpoint(truncate)");
    writer("insert into filler values (zeroblob(100000))");
    writer("pragma wal_checkpoint");
  }

  bool keeps_commits(const Ask& checkpointer, const Ask& writer, bool wants_write_lock = false) const {
    prepare(checkpointer, writer);
    if (wants_write_lock) writer("begin immediate");
    in_checkpoint_ = [&] {
      writer("insert into early values (1)");
      if (wants_write_lock) writer("commit");
    };
    checkpointer(wants_write_lock ? "pragma wal_checkpoint(truncate)" : "pragma wal_checkpoint");
    EXPECT_FALSE(std::exchange(in_checkpoint_, nullptr)) << "the race did not happen";
    writer("insert into late values (1)");
    writer("pragma wal_checkpoint(truncate)");
    EXPECT_EQ(log_bytes(), 0U);
    return foreign()("select count(*) from early, late") == 1;
  }

  std::uintmax_t log_bytes() const { return std::filesystem::file_size(path_ + "-wal"); }

 private:
  static inline sqlite3_vfs* system_vfs_ = nullptr;
  static inline std::function<void()> in_checkpoint_;
  sqlite3_vfs vfs_{};
  disk::TemporaryDirectory folder_;
  std::string path_ = folder_.path("shared.db");
};

TEST_F(WalResetRace, loses_nothing_between_two_services) { EXPECT_TRUE(keeps_commits(ours(), ours())); }

TEST_F(WalResetRace, loses_nothing_when_another_program_commits) { EXPECT_TRUE(keeps_commits(ours(), foreign())); }

TEST_F(WalResetRace, loses_nothing_when_another_program_checkpoints) { EXPECT_TRUE(keeps_commits(foreign(), ours())); }

TEST_F(WalResetRace, loses_nothing_when_a_read_connection_checkpoints) {
  const Ask creator = ours();
  EXPECT_TRUE(keeps_commits(ours(true), foreign()));
}

TEST_F(WalResetRace, loses_nothing_when_a_truncating_checkpoint_misses_the_write_lock) {
  EXPECT_TRUE(keeps_commits(ours(), foreign(), true));
}

TEST_F(WalResetRace, still_reuses_the_log) {
  const Ask checkpointer = ours();
  const Ask writer = ours();
  prepare(checkpointer, writer);
  const std::uintmax_t before = log_bytes();
  for (int i = 0; i < 5; ++i) {
    writer("insert into filler values (zeroblob(50000))");
    checkpointer("pragma wal_checkpoint");
  }
  EXPECT_EQ(log_bytes(), before);
}

}  // namespace
}  // namespace skerry::sql
