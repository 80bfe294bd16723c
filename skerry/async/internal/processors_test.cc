// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/processors.h"

#include <gtest/gtest.h>

#include <fstream>
#include <map>

#include "skerry/disk/temporary_directory.h"

namespace skerry::internal {
namespace {

std::optional<unsigned> quota_with(const std::string& groups, const std::map<std::string, std::string>& files) {
  const disk::TemporaryDirectory root;
  const auto write = [&](const std::filesystem::path& path, const std::string& text) {
    std::filesystem::create_directories(root.path() / path.parent_path());
    std::ofstream(root.path() / path) << text << "\n";
  };
  write("proc/self/cgroup", groups);
  for (const auto& [path, text] : files) write("sys/fs/cgroup/" + path, text);
  return processor_quota(root.path());
}

TEST(ProcessorQuota, is_the_smallest_on_the_way_to_the_root_rounded_up) {
  EXPECT_EQ(quota_with("0::/", {{"cpu.max", "50000 100000"}}), 1U);
  EXPECT_EQ(quota_with("0::/a/b:c", {{"a/cpu.max", "250000 100000"}, {"a/b:c/cpu.max", "800000 100000"}}), 3U);
  EXPECT_EQ(quota_with("0::/a/b:c", {{"a/cpu.max", "max 100000"}, {"a/b:c/cpu.max", "200000 100000"}}), 2U);
}

TEST(ProcessorQuota, reads_version_1_in_a_container) {
  EXPECT_EQ(quota_with("5:cpuset:/other\n4:cpu,cpuacct:/docker/1\n0::/",
                       {{"cpu/cpu.cfs_quota_us", "400000"}, {"cpu/cpu.cfs_period_us", "100000"}}),
            4U);
}

TEST(ProcessorQuota, is_absent_without_a_limit) {
  EXPECT_FALSE(quota_with("", {}));
  EXPECT_FALSE(quota_with("0::/", {{"cpu.max", "max 100000"}}));
  EXPECT_FALSE(quota_with("1:cpu:/", {{"cpu/cpu.cfs_quota_us", "-1"}, {"cpu/cpu.cfs_period_us", "100000"}}));
}

}  // namespace
}  // namespace skerry::internal
