// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/process_usage.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "platform/child/process.h"
#include "skerry/async/runtime.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform {
namespace {

/// Measures the script when it has printed a line.
GroupUsage usage_of_script(const std::string& script, bool skips_leader = false) {
  Runtime runtime({.workers = 1});
  const Result<GroupUsage> usage = runtime.run([&]() -> Task<GroupUsage> {
    const ProcessOptions options{.program = "/bin/bash", .arguments = {"-c", script}};
    const std::unique_ptr<Process> process = co_await Process::start(options);
    (void)co_await process->read_line();
    const MeasuredGroup group{process->pid(), skips_leader};
    co_return read_group_usage({&group, 1})[group.leader];
  });
  return usage.value();
}

TEST(GroupUsage, adds_up_the_members_and_has_the_files_of_the_one_closest_to_its_limit) {
  const std::string script = "sleep 60 & (ulimit -n 20; exec 7</dev/null 8<&7 9<&7; echo; exec sleep 60) & wait";
  const GroupUsage all = usage_of_script(script);
  EXPECT_EQ(all.threads, 3U);
  EXPECT_GT(all.resident_bytes, 100'000U);
  EXPECT_EQ(all.max_open_files, 20U);
  EXPECT_GE(all.open_files, 6U);
  EXPECT_EQ(usage_of_script(script, true).threads, 2U);
}

TEST(GroupUsage, includes_a_group_that_a_member_has_started) {
  // The job ends with its shell.
  EXPECT_EQ(usage_of_script("set -m; coproc { read -r; }; echo; wait", true).threads, 1U);
}

TEST(GroupUsage, keeps_the_processor_time_of_children_that_have_ended) {
  const std::string burn = "(until read -ra stat </proc/self/stat; ((stat[13] + stat[14] >= 10)); do :; done)";
  EXPECT_GE(usage_of_script(burn + "; echo; exec sleep 60").cpu_seconds, 0.1);
}

TEST(HostUsage, reads_what_the_kernel_tells_and_leaves_out_the_rest) {
  const disk::TemporaryDirectory root;
  std::filesystem::create_directories(root.path() / "proc/pressure");
  std::ofstream(root.path() / "proc/stat") << "cpu  100 20 30 5000 700 10 15 25 0 0\ncpu0 1\ncpu1 1\nintr 5\n";
  std::ofstream(root.path() / "proc/meminfo") << "MemTotal:     8 kB\nMemFree:   1 kB\nMemAvailable:    3 kB\n";
  const HostUsage host = read_host_usage(root.path());
  EXPECT_EQ(host.cpus, 2);
  EXPECT_EQ(host.busy_seconds, 200.0 / static_cast<double>(::sysconf(_SC_CLK_TCK)));
  EXPECT_EQ(host.memory_bytes, 8192);
  EXPECT_EQ(host.available_bytes, 3072);
  EXPECT_FALSE(host.waiting_seconds);
  std::ofstream(root.path() / "proc/pressure/cpu") << "some avg10=1.00 avg60=0.00 avg300=0.00 total=2500000\nfull\n";
  EXPECT_EQ(read_host_usage(root.path()).waiting_seconds, 2.5);
}

}  // namespace
}  // namespace skerry::platform
