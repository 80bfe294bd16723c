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

TEST(DiskProblems, a_disk_that_fills_steadily_is_named_early_and_one_large_file_is_no_trend) {
  const auto title_after = [](const std::vector<std::uint64_t>& gibibytes) {
    DiskTrend trend;
    std::optional<dashboard::Problem> problem;
    std::chrono::steady_clock::time_point now;
    for (const std::uint64_t free : gibibytes) {
      const DiskUsage disk = disk_with(free << 10U, 1'000'000);
      problem = problem_of_disk(disk, trend.add(disk.free_bytes, now += std::chrono::minutes(1)));
    }
    return problem ? problem->title : "";
  };
  EXPECT_EQ(title_after({200, 150, 140, 130, 120, 110, 100}), "The disk at /var will be full in about 10 min");
  EXPECT_EQ(title_after({140, 130, 120, 110, 100}), "");
  EXPECT_EQ(title_after({200, 199, 198, 197, 100, 50}), "");
  EXPECT_EQ(title_after({150, 140, 130, 120, 110, 100, 100}), "");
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
