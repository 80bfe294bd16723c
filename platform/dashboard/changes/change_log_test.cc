// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/changes/change_log.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "skerry/async/runtime.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::dashboard {
namespace {

class ChangeLogTest : public ::testing::Test {
 protected:
  /// Opens the log, records the changes, and returns all that it then has, newest first.
  std::string reopen_and_record(std::vector<std::string> changes) {
    ChangeLog log(disk_, directory_, 3);
    Runtime runtime({.workers = 1});
    const Result<> recorded = runtime.run([&]() -> Task<> {
      co_await log.open();
      for (const std::string& what : changes) {
        Change change{.time = "12:00", .what = what};
        co_await log.record(std::move(change));
      }
    });
    EXPECT_TRUE(recorded.has_value()) << recorded.error().to_string();
    disk_error_ = log.disk_error();
    std::string all;
    for (const Change& change : log.latest(100)) all += change.what;
    return all;
  }

  disk::TemporaryDirectory temporary_;
  const std::string directory_ = temporary_.path("dashboard");
  disk::PosixDisk disk_;
  std::string disk_error_;
};

TEST_F(ChangeLogTest, keeps_the_newest_changes_across_restarts) {
  EXPECT_EQ(reopen_and_record({"a", "b"}), "ba");
  EXPECT_EQ(reopen_and_record({"c", "d", "e", "f"}), "fedcba");
  EXPECT_EQ(reopen_and_record({"g"}), "gfed");
  EXPECT_EQ(reopen_and_record({}), "gfed");
}

TEST_F(ChangeLogTest, continues_after_half_a_line) {
  reopen_and_record({"a"});
  std::ofstream(directory_ + "/changes.jsonl", std::ios::app) << R"({"time":"12)";
  reopen_and_record({"b"});
  EXPECT_EQ(reopen_and_record({}), "ba");
}

TEST_F(ChangeLogTest, stores_long_and_broken_text_in_a_form_that_it_can_read) {
  reopen_and_record({"\xff\n" + std::string(10 * kMaxChangeTextBytes, 'x')});
  EXPECT_EQ(reopen_and_record({}), "\xEF\xBF\xBD\n" + std::string(kMaxChangeTextBytes - 2, 'x'));
}

TEST_F(ChangeLogTest, keeps_a_change_in_memory_when_the_disk_fails) {
  std::filesystem::create_symlink("missing/directory", directory_);
  EXPECT_EQ(reopen_and_record({"a"}), "a");
  EXPECT_NE(disk_error_, "");
}

}  // namespace
}  // namespace skerry::platform::dashboard
