// SPDX-License-Identifier: Apache-2.0
//
// Limits the memory and the processor time of instances with Linux control groups, version 1 or 2. They are created
// below the group that this process was started in. The files are those of the kernel's Documentation/admin-guide.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/project/process_rules.h"
#include "skerry/base/result.h"

namespace skerry::platform {

struct Controller {
  /// The group below which instances get theirs.
  std::filesystem::path directory;
  bool is_version_2 = true;
};

/// An error says why that limit cannot be enforced.
struct Controllers {
  Result<Controller> memory = fail(Error::failed_precondition("skerry was started without --cgroups"));
  Result<Controller> cpu = memory;
};

/// Prepares this process's groups for children. `membership` is the text of /proc/self/cgroup. A group that has other
/// processes is left untouched, so call it before the first child starts.
Controllers take_over_control_groups(std::string_view membership, const std::filesystem::path& mount);

bool machine_has_swap();

/// One sentence for each limit that will not take effect.
std::vector<std::string> unenforced_limits(const ResourceLimits& limits, const Controllers& controllers,
                                           bool has_swap = machine_has_swap());

/// What counts against the memory limit of the group `name`, without the file cache. Unset if there is no such group.
std::optional<std::uint64_t> used_memory(const Controller& memory, const std::string& name);

/// The groups of one instance. Destroy it after its processes have ended.
class ControlGroup {
 public:
  ControlGroup() = default;
  ~ControlGroup();
  ControlGroup(const ControlGroup&) = delete;
  ControlGroup& operator=(const ControlGroup&) = delete;

  /// Skips the limits that have no controller.
  Result<> create(const Controllers& controllers, const std::string& name, const ResourceLimits& limits);
  /// For ProcessOptions::control_groups.
  std::vector<std::string> member_files() const;
  /// Whether the kernel has killed one of its processes for lack of memory.
  bool ran_out_of_memory() const;

 private:
  Result<> set(const std::filesystem::path& file, const std::string& value);
  Result<> set_if_present(const std::filesystem::path& file, const std::string& value);

  std::vector<std::filesystem::path> directories_;
  std::filesystem::path memory_events_;
};

}  // namespace skerry::platform
