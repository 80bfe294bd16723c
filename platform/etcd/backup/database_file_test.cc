// SPDX-License-Identifier: Apache-2.0
//
// Round-trip tests. tests/conformance/etcd checks that etcd's own tools accept these files.
#include "platform/etcd/backup/database_file.h"

#include <gtest/gtest.h>

#include <string>

#include "platform/etcd/database_restore.h"
#include "platform/etcd/internal/sha256.h"
#include "platform/etcd/storage/durable_log.h"
#include "platform/etcd/testing/proto_text.h"
#include "platform/etcd/testing/state_fixture.h"
#include "skerry/disk/memory_disk.h"

namespace skerry::platform::etcd {
namespace {

std::string database_of(const StateMachine& machine) {
  DatabaseExport database;
  SnapshotSource source(machine, 7);
  while (auto step = source.next()) database.add(*std::move(step));
  BoltWriter writer(std::move(database).buckets());
  std::string file;
  while (writer.next(file)) {
  }
  return file;
}

Result<> import_file(const std::string& file, StateMachine& machine) {
  const auto reader = BoltReader::open(file);
  if (!reader) return fail(reader.error());
  return import_database(*reader, machine, {});
}

void fill(StateMachine& machine, std::uint32_t seed) {
  std::mt19937 random(seed);
  for (int i = 0; i < 200; ++i) {
    machine.apply(random_entry(random, machine), {});
    if (random() % 8 == 0) machine.compact_step(3);
  }
}

TEST(DatabaseFile, random_states_round_trip_with_history_leases_and_alarms) {
  for (std::uint32_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    StateMachine machine;
    fill(machine, seed);
    StateMachine copy;
    const Result<> imported = import_file(database_of(machine), copy);
    ASSERT_TRUE(imported) << imported.error().to_string();
    ASSERT_EQ(describe_state(copy), describe_state(machine));
  }
}

TEST(DatabaseFile, rejects_inconsistent_contents) {
  const auto bucket = [](std::string name, const BoltBucket::Entry& entry) {
    BoltWriter writer({{.name = std::move(name), .size = 1, .entry = [entry](std::size_t) { return entry; }}});
    std::string file;
    while (writer.next(file)) {
    }
    return file;
  };
  for (const std::string& file :
       {bucket("key", {"short", ""}), bucket("key", {std::string(17, '\1'), "\xff"}), bucket("lease", {"1", "\xff"}),
        bucket("key", {std::string(17, '\0'), ""}), bucket("alarm", {"\xff", ""})}) {
    StateMachine machine;
    EXPECT_EQ(import_file(file, machine).error().code(), Code::kDataLoss);
  }
}

class RestoreDatabase : public ::testing::Test {
 protected:
  RestoreDatabase() {
    fill(machine_, 5);
    file_ = database_of(machine_);
  }
  std::string with_checksum() const {
    Sha256 sum;
    sum.add(file_);
    return file_ + sum.finish();
  }

  disk::MemoryDisk disk_;
  StateMachine machine_;
  std::string file_;
};

TEST_F(RestoreDatabase, server_resumes_from_restored_directory) {
  for (const std::string& file : {file_, with_checksum()}) {
    const std::string directory = fmt::format("data{}", file.size());
    const auto restored = restore_database(disk_, directory, file);
    ASSERT_TRUE(restored) << restored.error().to_string();
    EXPECT_EQ(restored->revision, machine_.store().revision());
    EXPECT_EQ(restored->keys, machine_.store().live_keys());
    StateMachine opened;
    ASSERT_TRUE(DurableLog::open(disk_, directory, opened, {}));
    EXPECT_EQ(opened.store().hash(0), machine_.store().hash(0));
    EXPECT_NE(opened.start().member_id(), 0U);
  }
}

TEST_F(RestoreDatabase, rejects_corrupt_file_and_directory_in_use) {
  std::string damaged = with_checksum();
  damaged[9000] ^= 1;
  EXPECT_EQ(restore_database(disk_, "data", damaged).error().code(), Code::kDataLoss);
  ASSERT_TRUE(restore_database(disk_, "data", file_));
  EXPECT_EQ(restore_database(disk_, "data", file_).error().code(), Code::kFailedPrecondition);
}

}  // namespace
}  // namespace skerry::platform::etcd
