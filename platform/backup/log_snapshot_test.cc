// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/log_snapshot.h"

#include <gtest/gtest.h>

#include "skerry/disk/posix_disk.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/disk/wal.h"

namespace skerry::platform::backup {
namespace {

TEST(LogSnapshot, holds_exactly_the_entries_from_before_the_pin_although_files_grow_and_vanish) {
  const disk::TemporaryDirectory data;
  const disk::TemporaryDirectory copy;
  disk::PosixDisk files;
  std::vector<std::string> replayed;
  const auto open = [&](const disk::TemporaryDirectory& folder) {
    const auto replay = [&](std::uint64_t, std::string_view entry) -> Result<> {
      replayed.emplace_back(entry);
      return {};
    };
    return disk::Wal::open(files, folder.path(kRegistryFolder), 1, replay, 1000).value();
  };
  ASSERT_TRUE(files.create_directories(data.path(kRegistryFolder)));
  ASSERT_TRUE(files.create_directories(copy.path(kRegistryFolder)));
  const auto wal = open(data);
  const std::vector<std::string> entries{std::string(1000, 'a'), "b", "ends in zeros" + std::string(600, '\0')};
  for (const std::string& entry : entries) ASSERT_TRUE(wal->append({&entry, 1}));

  const std::vector<PinnedFile> pinned = pin_logs(data.path()).value();
  for (const std::string& entry : entries) ASSERT_TRUE(wal->append({&entry, 1}));
  ASSERT_TRUE(wal->release(wal->next_index() - 1));

  ASSERT_EQ(pinned.size(), 2U);
  for (const PinnedFile& file : pinned) {
    EXPECT_FALSE(files.size(data.path(file.path)));
    ASSERT_TRUE(file.copy_to(copy.path(file.path)));
  }
  open(copy);
  EXPECT_EQ(replayed, entries);
}

}  // namespace

}  // namespace skerry::platform::backup
