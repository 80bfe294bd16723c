// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/processors.h"

#include <sched.h>

#include <algorithm>
#include <cmath>
#include <sstream>
#include <string>

#include "skerry/base/internal/read_file.h"

namespace skerry::internal {
namespace {

std::optional<unsigned> quota_of_group(const std::filesystem::path& group) {
  double quota = 0;
  double period = 0;
  // Without a limit, the quota is "max" in version 2, and -1 in version 1.
  if (!(std::istringstream(read_status_file(group / "cpu.max")) >> quota >> period)) {
    std::istringstream(read_status_file(group / "cpu.cfs_quota_us")) >> quota;
    std::istringstream(read_status_file(group / "cpu.cfs_period_us")) >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<unsigned>(std::min<double>(std::ceil(quota / period), CPU_SETSIZE));
}

unsigned allowed_processors() {
  cpu_set_t set;
  CPU_ZERO(&set);
  if (::sched_getaffinity(0, sizeof set, &set) != 0) return 1;
  return static_cast<unsigned>(std::max(CPU_COUNT(&set), 1));
}

}  // namespace

std::optional<unsigned> processor_quota(const std::filesystem::path& root) {
  std::optional<unsigned> smallest;
  std::istringstream groups(read_status_file(root / "proc/self/cgroup"));
  // "0::/a/b" in version 2, and "4:cpu,cpuacct:/a/b" in version 1.
  for (std::string id, controllers, path;
       std::getline(groups, id, ':') && std::getline(groups, controllers, ':') && std::getline(groups, path);) {
    if (!controllers.empty() && !("," + controllers + ",").contains(",cpu,")) continue;
    const std::filesystem::path mount = root / "sys/fs/cgroup" / (controllers.empty() ? "" : "cpu");
    // A container may see its group's whole path, but has only that group mounted.
    for (auto group = std::filesystem::path(path).relative_path();; group = group.parent_path()) {
      if (const auto quota = quota_of_group(mount / group)) smallest = std::min(*quota, smallest.value_or(*quota));
      if (group.empty()) break;
    }
  }
  return smallest;
}

unsigned usable_processors() { return std::min(allowed_processors(), processor_quota().value_or(CPU_SETSIZE)); }

}  // namespace skerry::internal
