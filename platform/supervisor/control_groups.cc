// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/control_groups.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <iterator>
#include <optional>
#include <sstream>

#include "platform/child/process.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform {
namespace {

// The kernel's default in both versions.
constexpr int kCpuPeriodMicroseconds = 100'000;

std::vector<std::string> words_in_file(const std::filesystem::path& path) {
  std::istringstream file(read_status_file(path));
  return {std::istream_iterator<std::string>(file), std::istream_iterator<std::string>()};
}

Result<> write_control_file(const std::filesystem::path& path, const std::string& value) {
  const std::filesystem::path group = path.parent_path();
  if (::mkdir(group.c_str(), 0755) != 0 && errno != EEXIST)
    return fail(system_error(errno, "cannot create " + group.string()));
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (file && ::write(file.get(), value.data(), value.size()) >= 0) return {};
  return fail(system_error(errno, fmt::format("cannot write {} to {}", value, path.string())));
}

// Each line is "ID:CONTROLLERS:PATH". That of version 2 names no controllers, and has those that no other line names.
Result<Controller> find_own_group(std::string_view membership, const std::filesystem::path& mount,
                                  const std::string& name) {
  std::optional<Controller> found;
  while (!membership.empty()) {
    std::string_view line = take_until(membership, '\n');
    (void)take_until(line, ':');
    const std::string_view names = take_until(line, ':');
    if (fmt::format(",{},", names).contains("," + name + ","))
      found = Controller{mount / name / trim_start(line, "/"), false};
    if (names.empty() && !found) found = Controller{mount / trim_start(line, "/"), true};
  }
  if (!found) return fail(Error::failed_precondition("the kernel has no {} controller", name));
  const auto refuse = [&](std::string_view problem) {
    return fail(Error::failed_precondition("the control group {} {}; run skerry in a systemd unit with Delegate=yes",
                                           found->directory.string(), problem));
  };
  if (::access(found->directory.c_str(), W_OK) != 0) return refuse("is not writable");
  if (words_in_file(found->directory / "cgroup.procs") != std::vector{std::to_string(::getpid())})
    return refuse("has other processes");
  if (found->is_version_2 && std::ranges::count(words_in_file(found->directory / "cgroup.controllers"), name) == 0) {
    return refuse(fmt::format("lacks the {} controller", name));
  }
  return *found;
}

// In version 2, a group has either processes or controllers for its children, so this process moves down.
void enable_for_children(Result<Controller>& controller, const std::string& name) {
  if (!controller || !controller->is_version_2) return;
  Result<> done = write_control_file(controller->directory / "platform/cgroup.procs", "0");
  if (done) done = write_control_file(controller->directory / "cgroup.subtree_control", "+" + name);
  if (!done) controller = fail(std::move(done));
}

const char* swap_limit_file(const Controller& memory) {
  return memory.is_version_2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes";
}

bool lacks_control_file(const std::filesystem::path& path) {
  return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

}  // namespace

bool machine_has_swap() {
  struct sysinfo machine{};
  return ::sysinfo(&machine) == 0 && machine.totalswap > 0;
}

Controllers take_over_control_groups(std::string_view membership, const std::filesystem::path& mount) {
  Controllers own{find_own_group(membership, mount, "memory"), find_own_group(membership, mount, "cpu")};
  enable_for_children(own.memory, "memory");
  enable_for_children(own.cpu, "cpu");
  return own;
}

std::vector<std::string> unenforced_limits(const ResourceLimits& limits, const Controllers& controllers,
                                           bool has_swap) {
  std::vector<std::string> found;
  if (limits.memory.value != 0 && !controllers.memory)
    found.push_back("limits.memory has no effect: " + controllers.memory.error().message());
  if (limits.memory.value != 0 && controllers.memory && has_swap &&
      lacks_control_file(controllers.memory->directory / swap_limit_file(*controllers.memory))) {
    found.emplace_back(
        "limits.memory does not limit swap: the kernel does not account for it; boot with swapaccount=1, or turn swap "
        "off");
  }
  if (limits.cpus != 0 && !controllers.cpu)
    found.push_back("limits.cpus has no effect: " + controllers.cpu.error().message());
  if (limits.open_files > open_files_allowed()) {
    found.push_back(
        fmt::format("limits.open_files is lowered to {}, the hard limit of skerry; raise LimitNOFILE or ulimit -Hn",
                    open_files_allowed()));
  }
  return found;
}

std::optional<std::uint64_t> used_memory(const Controller& memory, const std::string& name) {
  const std::filesystem::path group = memory.directory / name;
  std::uint64_t used = 0;
  if (!(std::istringstream(
            read_status_file(group / (memory.is_version_2 ? "memory.current" : "memory.usage_in_bytes"))) >>
        used))
    return std::nullopt;
  const std::string prefix = memory.is_version_2 ? "" : "total_";
  std::istringstream statistics(read_status_file(group / "memory.stat"));
  std::uint64_t bytes = 0;
  for (std::string key; statistics >> key >> bytes;) {
    if (key == prefix + "active_file" || key == prefix + "inactive_file") used -= std::min(used, bytes);
  }
  return used;
}

ControlGroup::~ControlGroup() {
  // A daemon that has left its process group keeps the directory, and stays within the limits.
  for (const std::filesystem::path& directory : directories_) ::rmdir(directory.c_str());
}

Result<> ControlGroup::set(const std::filesystem::path& file, const std::string& value) {
  if (std::ranges::count(directories_, file.parent_path()) == 0) directories_.push_back(file.parent_path());
  return write_control_file(file, value);
}

Result<> ControlGroup::set_if_present(const std::filesystem::path& file, const std::string& value) {
  return lacks_control_file(file) ? Result<>() : set(file, value);
}

Result<> ControlGroup::create(const Controllers& controllers, const std::string& name, const ResourceLimits& limits) {
  if (limits.memory.value != 0 && controllers.memory) {
    const bool is_2 = controllers.memory->is_version_2;
    const std::filesystem::path group = controllers.memory->directory / name;
    const std::string bytes = std::to_string(limits.memory.value);
    if (Result<> done = set(group / (is_2 ? "memory.max" : "memory.limit_in_bytes"), bytes); !done) return done;
    memory_events_ = group / (is_2 ? "memory.events" : "memory.oom_control");
    // The first needs swap accounting, and the second version 2 and Linux 4.19.
    Result<> done = set_if_present(group / swap_limit_file(*controllers.memory), is_2 ? "0" : bytes);
    if (done) done = set_if_present(group / "memory.oom.group", "1");
    if (!done) return done;
  }
  if (limits.cpus == 0 || !controllers.cpu) return {};
  return set(controllers.cpu->directory / name / (controllers.cpu->is_version_2 ? "cpu.max" : "cpu.cfs_quota_us"),
             std::to_string(std::llround(limits.cpus * kCpuPeriodMicroseconds)));
}

std::vector<std::string> ControlGroup::member_files() const {
  std::vector<std::string> files;
  for (const std::filesystem::path& directory : directories_) files.push_back((directory / "cgroup.procs").string());
  return files;
}

bool ControlGroup::ran_out_of_memory() const {
  std::istringstream events(read_status_file(memory_events_));
  for (std::string name, count; events >> name >> count;) {
    if (name == "oom_kill") return count != "0";
  }
  return false;
}

}  // namespace skerry::platform
