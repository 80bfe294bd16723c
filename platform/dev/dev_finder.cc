// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/dev_finder.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>
#include <string>

#include "platform/hosting/endpoints_file.h"
#include "skerry/base/internal/read_file.h"

namespace skerry::platform {
namespace {

// A process may exit at any time, so errors only end the list.
std::vector<std::filesystem::path> directory_entries(const std::filesystem::path& directory) {
  std::vector<std::filesystem::path> entries;
  std::error_code failed;
  for (std::filesystem::directory_iterator at(directory, failed), end; !failed && at != end; at.increment(failed)) {
    entries.push_back(at->path());
  }
  return entries;
}

bool is_own_dev_process(const std::filesystem::path& process) {
  struct stat status{};
  if (::stat(process.c_str(), &status) != 0 || status.st_uid != ::geteuid()) return false;
  std::istringstream arguments(read_status_file(process / "cmdline"));
  std::string program;
  std::string command;
  return std::getline(arguments, program, '\0') && std::getline(arguments, command, '\0') &&
         (command == "dev" || command == "run");
}

bool is_within(const std::filesystem::path& path, const std::filesystem::path& directory) {
  return !directory.empty() &&
         std::mismatch(directory.begin(), directory.end(), path.begin(), path.end()).first == directory.end();
}

}  // namespace

std::vector<RunningDev> list_running_devs() {
  std::vector<RunningDev> running;
  std::error_code ignored;
  for (const std::filesystem::path& process : directory_entries("/proc")) {
    if (!is_own_dev_process(process)) continue;
    // `skerry dev` keeps DATA/lock open.
    for (const std::filesystem::path& descriptor : directory_entries(process / "fd")) {
      const std::filesystem::path file = std::filesystem::read_symlink(descriptor, ignored);
      const std::filesystem::path data = file.parent_path();
      if (file.filename() != "lock" || !std::filesystem::exists(data / kEarlyEndpointsFile, ignored)) continue;
      // Between fork and exec a service looks like its supervisor.
      if (std::ranges::find(running, data, &RunningDev::data) != running.end()) continue;
      running.push_back({.data = data, .working_directory = std::filesystem::read_symlink(process / "cwd", ignored)});
    }
  }
  return running;
}

std::vector<RunningDev> devs_near(const std::vector<RunningDev>& running, const std::filesystem::path& here) {
  std::vector<RunningDev> near;
  std::vector<RunningDev> started_above;
  for (const RunningDev& dev : running) {
    const bool in_project = dev.data.filename() == kDefaultDataDirectory && is_within(here, dev.data.parent_path());
    if (dev.working_directory == here || is_within(dev.data, here) || in_project) {
      near.push_back(dev);
    } else if (is_within(here, dev.working_directory)) {
      started_above.push_back(dev);
    }
  }
  return near.empty() ? started_above : near;
}

}  // namespace skerry::platform
