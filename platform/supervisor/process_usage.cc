// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/process_usage.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <string>
#include <vector>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform {
namespace {

// Fields of /proc/PID/stat, counted from the state, which follows the name in parentheses.
constexpr std::size_t kParentField = 1;
constexpr std::size_t kGroupField = 2;
/// The first of four: in user and system mode, and the same for its children.
constexpr std::size_t kTicksField = 11;
constexpr std::size_t kThreadsField = 17;
/// How many groups, each started by a member of the one before it, are followed.
constexpr int kMaxGroupDepth = 8;

template <std::size_t N>
std::array<std::uint64_t, N> leading_numbers(std::string_view text) {
  std::array<std::uint64_t, N> numbers{};
  for (std::uint64_t& number : numbers) {
    text = trim_start(text, " ");
    number = parse_number<std::uint64_t>(trim(take_until(text, ' '))).value_or(0);
  }
  return numbers;
}

// Empty if the process has gone.
std::string process_file(pid_t pid, std::string_view name) {
  return read_status_file(fmt::format("/proc/{}/{}", pid, name));
}

struct SessionMember {
  pid_t parent = 0;
  pid_t group = 0;
  std::uint64_t ticks = 0;
  std::uint64_t threads = 0;
};

// Asking for the session is far cheaper than reading a file, which matters on a machine with thousands of processes.
std::map<pid_t, SessionMember> session_members() {
  std::map<pid_t, SessionMember> members;
  const pid_t session = ::getsid(0);
  std::error_code failed;
  for (std::filesystem::directory_iterator entry("/proc", failed), end; entry != end; entry.increment(failed)) {
    const pid_t pid = parse_number<pid_t>(entry->path().filename().native()).value_or(0);
    if (pid == 0 || ::getsid(pid) != session) continue;
    const std::string stat = process_file(pid, "stat");
    if (stat.empty()) continue;
    const auto fields = leading_numbers<kThreadsField + 1>(std::string_view(stat).substr(stat.rfind(')') + 1));
    members[pid] = {static_cast<pid_t>(fields[kParentField]), static_cast<pid_t>(fields[kGroupField]),
                    fields[kTicksField] + fields[kTicksField + 1] + fields[kTicksField + 2] + fields[kTicksField + 3],
                    fields[kThreadsField]};
  }
  return members;
}

std::uint64_t open_files_of(pid_t pid) {
  const std::string folder = fmt::format("/proc/{}/fd", pid);
  // Since Linux 6.2, the folder's size is their number.
  if (struct stat status{}; ::stat(folder.c_str(), &status) == 0 && status.st_size > 0)
    return static_cast<std::uint64_t>(status.st_size);
  std::uint64_t count = 0;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(folder, failed), end; entry != end; entry.increment(failed)) ++count;
  return count;
}

void note_open_files(pid_t pid, GroupUsage& usage) {
  rlimit limit{};
  if (::prlimit(pid, RLIMIT_NOFILE, nullptr, &limit) != 0 || limit.rlim_cur == 0) return;
  const std::uint64_t open = open_files_of(pid);
  if (usage.max_open_files != 0 && open * usage.max_open_files <= usage.open_files * limit.rlim_cur) return;
  usage.open_files = open;
  usage.max_open_files = limit.rlim_cur;
}

GroupUsage usage_of(const std::vector<std::pair<pid_t, SessionMember>>& members) {
  GroupUsage usage;
  std::uint64_t ticks = 0;
  std::uint64_t own_pages = 0;
  std::uint64_t file_pages = 0;
  for (const auto& [pid, member] : members) {
    ticks += member.ticks;
    usage.threads += member.threads;
    const auto [size, resident, of_files] = leading_numbers<3>(process_file(pid, "statm"));
    own_pages += resident - std::min(of_files, resident);
    file_pages = std::max(file_pages, of_files);
    note_open_files(pid, usage);
  }
  usage.cpu_seconds = static_cast<double>(ticks) / static_cast<double>(::sysconf(_SC_CLK_TCK));
  usage.resident_bytes = (own_pages + file_pages) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  return usage;
}

// The first line is "some avg10=0.00 avg60=0.00 avg300=0.00 total=MICROSECONDS".
std::optional<double> pressure_seconds(const std::filesystem::path& path) {
  std::string line;
  std::getline(std::istringstream(read_status_file(path)), line);
  if (!line.starts_with("some ")) return std::nullopt;
  return static_cast<double>(leading_numbers<1>(line.substr(line.rfind('=') + 1))[0]) / 1e6;
}

std::map<pid_t, std::vector<std::pair<pid_t, SessionMember>>> members_by_leader(std::span<const MeasuredGroup> groups) {
  if (groups.empty()) return {};
  std::map<pid_t, bool> skips_leader;
  for (const MeasuredGroup& group : groups) skips_leader[group.leader] = group.skips_leader;
  const std::map<pid_t, SessionMember> members = session_members();
  std::map<pid_t, std::vector<std::pair<pid_t, SessionMember>>> by_leader;
  for (const auto& [pid, member] : members) {
    pid_t group = member.group;
    for (int depth = 0; depth < kMaxGroupDepth && !skips_leader.contains(group); ++depth) {
      const auto leader = members.find(group);
      const auto starter = leader == members.end() ? leader : members.find(leader->second.parent);
      if (starter == members.end()) break;
      group = starter->second.group;
    }
    const auto measured = skips_leader.find(group);
    if (measured != skips_leader.end() && !(pid == group && measured->second))
      by_leader[group].emplace_back(pid, member);
  }
  return by_leader;
}

}  // namespace

std::map<pid_t, GroupUsage> read_group_usage(std::span<const MeasuredGroup> groups) {
  std::map<pid_t, GroupUsage> usage;
  for (const auto& [leader, own] : members_by_leader(groups)) usage[leader] = usage_of(own);
  return usage;
}

std::set<std::uint64_t> sockets_of_group(MeasuredGroup group) {
  constexpr std::string_view kStart = "socket:[";
  std::set<std::uint64_t> inodes;
  auto members = members_by_leader(std::span(&group, 1));
  for (const auto& [pid, member] : members[group.leader]) {
    const std::string folder = fmt::format("/proc/{}/fd", pid);
    std::error_code failed;
    for (std::filesystem::directory_iterator entry(folder, failed), end; entry != end; entry.increment(failed)) {
      std::error_code closed;
      const std::string target = std::filesystem::read_symlink(entry->path(), closed).string();
      if (!target.starts_with(kStart)) continue;
      std::string_view rest = std::string_view(target).substr(kStart.size());
      inodes.insert(parse_number<std::uint64_t>(take_until(rest, ']')).value_or(0));
    }
  }
  return inodes;
}

HostUsage read_host_usage(const std::filesystem::path& root) {
  HostUsage usage;
  std::istringstream times(read_status_file(root / "proc/stat"));
  for (std::string line; std::getline(times, line) && line.starts_with("cpu");) {
    if (!line.starts_with("cpu ")) {
      usage.cpus = usage.cpus.value_or(0) + 1;
      continue;
    }
    const auto [name, user, nice, system, idle, disk, hard, soft, stolen] = leading_numbers<9>(line);
    usage.busy_seconds =
        static_cast<double>(user + nice + system + hard + soft + stolen) / static_cast<double>(::sysconf(_SC_CLK_TCK));
  }
  // In a container, the first is its own group, whose tasks also wait for their quota.
  usage.waiting_seconds = pressure_seconds(root / "sys/fs/cgroup/cpu.pressure");
  if (!usage.waiting_seconds) usage.waiting_seconds = pressure_seconds(root / "proc/pressure/cpu");
  std::istringstream memory(read_status_file(root / "proc/meminfo"));
  for (std::string line; !usage.available_bytes && std::getline(memory, line);) {
    const double bytes = 1024 * static_cast<double>(leading_numbers<2>(line)[1]);
    if (line.starts_with("MemTotal:")) usage.memory_bytes = bytes;
    if (line.starts_with("MemAvailable:")) usage.available_bytes = bytes;
  }
  return usage;
}

}  // namespace skerry::platform
