// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/control_groups.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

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
  EXPECT_TRUE(unenforced_limits(limits_, own).at(0).contains("lacks the cpu controller"));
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

}  // namespace

}  // namespace skerry::platform
