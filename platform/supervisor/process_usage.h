// SPDX-License-Identifier: Apache-2.0
//
// Reads what process groups and the machine use from /proc, as proc(5) describes it. Everything here blocks.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <span>

namespace skerry::platform {

struct MeasuredGroup {
  pid_t leader = 0;
  /// For a sidecar, which reports its own figures.
  bool skips_leader = false;
};

struct GroupUsage {
  /// Includes the children that its processes have waited for. It drops when another process has reaped one.
  double cpu_seconds = 0;
  /// Pages of files count only for the process that has the most, since workers share them.
  std::uint64_t resident_bytes = 0;
  std::uint64_t threads = 0;
  /// Of the process that is closest to its limit. The limit is zero if no process lets itself be inspected.
  std::uint64_t open_files = 0;
  std::uint64_t max_open_files = 0;
};

/// By leader; a group without processes is missing. A group includes those that its members have started, unless they
/// have left this process's session.
std::map<pid_t, GroupUsage> read_group_usage(std::span<const MeasuredGroup> groups);

/// The inodes of the sockets that such a group holds. A process that does not let itself be inspected is left out.
std::set<std::uint64_t> sockets_of_group(MeasuredGroup group);

/// What the kernel does not tell is unset.
struct HostUsage {
  std::optional<double> cpus;
  std::optional<double> busy_seconds;
  /// The time in which some task was waiting for a processor.
  std::optional<double> waiting_seconds;
  std::optional<double> memory_bytes;
  std::optional<double> available_bytes;
};

HostUsage read_host_usage(const std::filesystem::path& root = "/");

}  // namespace skerry::platform
