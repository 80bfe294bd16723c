// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/disk_problems.h"

#include <gtest/gtest.h>

#include "skerry/disk/temporary_directory.h"

namespace skerry::platform {
namespace {

using dashboard::Severity;

DiskUsage disk_with(std::uint64_t free_mebibytes, std::uint64_t total_mebibytes) {
  return {"/var", "/var/lib/skerry", total_mebibytes << 20U, free_mebibytes << 20U};
}

TEST(DiskProblems, a_disk_is_named_when_it_is_nearly_full_and_critical_when_it_is_full) {
  EXPECT_FALSE(problem_of_disk(disk_with(2'000, 1'000'000)));
  EXPECT_FALSE(problem_of_disk(disk_with(50, 100)));
  const auto low = problem_of_disk(disk_with(900, 20'000)).value();
  EXPECT_EQ(low.title, "The disk at /var is nearly full");
  EXPECT_EQ(low.severity, Severity::kWarning);
  EXPECT_TRUE(low.cause.starts_with("900 of 20000 MiB are free, and writes to /var/lib/skerry")) << low.cause;
  const auto full = problem_of_disk(disk_with(0, 100)).value();
  EXPECT_EQ(full.title, "The disk at /var is full");
  EXPECT_EQ(full.severity, Severity::kCritical);
}

TEST(DiskProblems, a_disk_without_inodes_is_full) {
  DiskUsage disk = disk_with(50, 100);
  disk.total_files = 1'000;
  EXPECT_EQ(problem_of_disk(disk).value().title, "The disk at /var is full");
}

TEST(DiskProblems, measures_each_disk_under_the_data_directory_once) {
  const disk::TemporaryDirectory temporary;
  const std::filesystem::path& data = temporary.path();
  std::filesystem::create_directories(data / "services" / "order");
  std::filesystem::create_directory_symlink("/proc/self", data / "services" / "elsewhere");
  const std::vector<DiskUsage> disks = disks_under(data).value();
  ASSERT_EQ(disks.size(), 2U);
  EXPECT_GT(disks[0].total_bytes, 0U);
  EXPECT_EQ(disks[1].mount_point, "/proc");
  EXPECT_EQ(disks[1].folder, data / "services" / "elsewhere");
  EXPECT_FALSE(disks_under(data / "gone"));
}

}  // namespace
}  // namespace skerry::platform
