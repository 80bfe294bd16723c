// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/wal_reset_watch.h"

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <atomic>

#include "skerry/async/runtime.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/sql/database.h"
#include "skerry/telemetry/telemetry.h"
#include "skerry/testing/eventually.h"

namespace skerry::sql {
namespace {

class WalWarningCounter final : public telemetry::LogSink {
 public:
  explicit WalWarningCounter(std::atomic<int>& count) : count_(count) {}
  void write(std::string_view line) override { count_ += line.contains("several processes write") ? 1 : 0; }

 private:
  std::atomic<int>& count_;
};

TEST(WalResetWatch, knows_the_fixed_versions) {
  for (const int version : {3'040'001, 3'044'005, 3'046'001, 3'051'002}) {
    EXPECT_TRUE(internal::has_wal_reset_bug(version)) << version;
  }
  for (const int version : {3'044'006, 3'050'007, 3'051'003, 3'052'000}) {
    EXPECT_FALSE(internal::has_wal_reset_bug(version)) << version;
  }
}

TEST(WalResetWatch, warns_each_of_two_writers_on_an_affected_version) {
  const disk::TemporaryDirectory folder;
  std::atomic<int> warnings = 0;
  telemetry::TelemetryOptions options;
  options.log.sink = std::make_unique<WalWarningCounter>(warnings);
  telemetry::Telemetry telemetry(std::move(options));
  const int expected = internal::has_wal_reset_bug(sqlite3_libversion_number()) ? 2 : 0;
  Runtime runtime({.workers = 1});
  const Result<> ended = runtime.run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry);
    const auto one = co_await Database::open({.path = folder.path("shared.db")});
    const auto other = co_await Database::open({.path = folder.path("shared.db")});
    co_await one->execute("create table numbers (n integer)");
    co_await skerry::testing::eventually(
        [&]() -> Task<bool> {
          co_await one->execute("insert into numbers values (1)");
          co_await other->execute("insert into numbers values (2)");
          co_return warnings == expected;
        },
        {.poll_interval = std::chrono::milliseconds(50)});
  });
  EXPECT_TRUE(ended) << ended.error().to_string();
}

}  // namespace
}  // namespace skerry::sql
