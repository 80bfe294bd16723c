// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/control_groups.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "platform/supervisor/usage_meter.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform {
namespace {

// Ordinary files in the places where the kernel has its own.
class ControlGroups : public ::testing::Test {
 protected:
  void put(const std::string& name, const std::string& text = {}) {
    std::filesystem::create_directories((root_.path() / name).parent_path());
    std::ofstream(root_.path() / name) << text;
  }
  std::string get(const std::string& name) {
    std::string text;
    std::getline(std::ifstream(root_.path() / name), text);
    return text;
  }

  const disk::TemporaryDirectory root_;
  const std::string pid_ = std::to_string(::getpid());
  const ResourceLimits limits_{.memory = {1 << 24}, .cpus = 0.25};
};

TEST_F(ControlGroups, version_2_enforces_what_is_delegated_and_reports_the_rest) {
  for (const char* name : {"unit/platform/cgroup.procs", "unit/cgroup.subtree_control", "unit/a/memory.max"}) put(name);
  put("unit/cgroup.procs", pid_);
  put("unit/cgroup.controllers", "cpuset memory");
  const Controllers own = take_over_control_groups("0::/unit\n", root_.path());
  EXPECT_EQ(get("unit/platform/cgroup.procs"), "0");
  EXPECT_EQ(get("unit/cgroup.subtree_control"), "+memory");
  EXPECT_TRUE(unenforced_limits(limits_, own, false).at(0).contains("lacks the cpu controller"));
  ControlGroup group;
  ASSERT_TRUE(group.create(own, "a", limits_));
  EXPECT_EQ(get("unit/a/memory.max"), "16777216");
  put("unit/a/memory.events", "oom 1\noom_kill 0\n");
  EXPECT_FALSE(group.ran_out_of_memory());
  put("unit/a/memory.events", "oom 1\noom_kill 2\n");
  EXPECT_TRUE(group.ran_out_of_memory());
}

TEST_F(ControlGroups, version_1_leaves_a_shared_group_untouched) {
  put("memory/session/cgroup.procs", "1\n" + pid_);
  put("cpu/unit/cgroup.procs", pid_);
  put("cpu/unit/a/cpu.cfs_quota_us");
  const Controllers own =
      take_over_control_groups("4:memory:/session\n3:cpu,cpuacct:/unit\n2:cpuset:/\n0::/\n", root_.path());
  EXPECT_TRUE(unenforced_limits(limits_, own).at(0).contains("has other processes"));
  ControlGroup group;
  ASSERT_TRUE(group.create(own, "a", limits_));
  EXPECT_EQ(get("cpu/unit/a/cpu.cfs_quota_us"), "25000");
  EXPECT_FALSE(exists(root_.path() / "memory/session/a"));
}

TEST_F(ControlGroups, swap_that_cannot_be_limited_is_reported) {
  const Controllers own{.memory = Controller{root_.path()}};
  const ResourceLimits limits{.memory = {1 << 24}};
  EXPECT_TRUE(unenforced_limits(limits, own, false).empty());
  EXPECT_TRUE(unenforced_limits(limits, own, true).at(0).contains("does not limit swap"));
  for (const char* name : {"memory.swap.max", "a/memory.max", "a/memory.swap.max", "b/memory.max"}) put(name);
  EXPECT_TRUE(unenforced_limits(limits, own, true).empty());
  ControlGroup limited;
  ASSERT_TRUE(limited.create(own, "a", limits));
  EXPECT_EQ(get("a/memory.swap.max"), "0");

  std::filesystem::create_directory(root_.path() / "b/memory.swap.max");
  ControlGroup unlimited;
  const Result<> refused = unlimited.create(own, "b", limits);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message().contains("memory.swap.max"));
}

TEST_F(ControlGroups, the_memory_that_counts_against_a_limit_is_without_the_file_cache) {
  put("a/memory.current", "1000\n");
  put("a/memory.usage_in_bytes", "2000\n");
  put("a/memory.stat", "shmem 50\nactive_file 100\ninactive_file 200\ntotal_active_file 1\ntotal_inactive_file 2\n");
  EXPECT_EQ(used_memory({root_.path(), false}, "a"), 1997U);
  const MeteredInstance limited{.page = {"web", "a"},
                                .kind = MeteredInstance::Kind::kProgram,
                                .memory_controller = Controller{root_.path()},
                                .max_memory_bytes = 4096};
  MeteredInstance ended = limited;
  ended.page.instance = "b";
  const std::vector<collector::InstancePage> pages = UsageMeter().measure({limited, ended});
  ASSERT_EQ(pages.size(), 2U);
  EXPECT_TRUE(pages[1].text.contains("\nskerry_memory_limit_bytes 4096\n"));
  EXPECT_TRUE(pages[1].text.contains("\nskerry_memory_used_bytes 700\n"));
  EXPECT_FALSE(pages[1].text.contains("process_"));
}

}  // namespace

}  // namespace skerry::platform
