// SPDX-License-Identifier: Apache-2.0
//
// How `skerry ctl` finds a running `skerry dev` without --data. The list comes from /proc, so it is never stale.
#pragma once

#include <filesystem>
#include <vector>

namespace skerry::platform {

/// Both paths are canonical.
struct RunningDev {
  std::filesystem::path data;
  std::filesystem::path working_directory;
};

/// The `skerry dev` processes of this user whose platform is listening.
std::vector<RunningDev> list_running_devs();

/// Those that belong to the directory `here`: started in it, with their data below it, or with their .skerry in one of
/// its parents. If there are none, those that were started in one of its parents.
std::vector<RunningDev> devs_near(const std::vector<RunningDev>& running, const std::filesystem::path& here);

}  // namespace skerry::platform
