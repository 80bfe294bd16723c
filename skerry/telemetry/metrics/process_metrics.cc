// SPDX-License-Identifier: Apache-2.0
//
// proc(5) describes the files under /proc. The metric names are the ones that Prometheus requires of client libraries
// (https://prometheus.io/docs/instrumenting/writing_clientlibs/#process-metrics).
#include "skerry/telemetry/metrics/process_metrics.h"

#include <dirent.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <sstream>

#include "skerry/base/internal/read_file.h"

namespace skerry::telemetry::internal {
namespace {

// Fields of /proc/self/stat, counted from the state, which follows the name in parentheses.
constexpr std::size_t kUserTicks = 11;
constexpr std::size_t kSystemTicks = 12;
constexpr std::size_t kThreads = 17;
constexpr std::size_t kStartTicks = 19;

// Returns the fields after the process name, which may itself contain spaces and parentheses.
std::vector<double> stat_fields() {
  const std::string content = read_status_file("/proc/self/stat");
  const std::size_t end_of_name = content.rfind(')');
  std::vector<double> fields;
  if (end_of_name == std::string::npos) return fields;
  std::istringstream rest(content.substr(end_of_name + 1));
  std::string state;
  rest >> state;
  fields.push_back(0);
  for (double value = 0; rest >> value;) fields.push_back(value);
  return fields;
}

double boot_time_seconds() {
  std::istringstream lines(read_status_file("/proc/stat"));
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("btime ")) return std::strtod(line.c_str() + 6, nullptr);
  }
  return 0;
}

double count_open_descriptors() {
  DIR* directory = ::opendir("/proc/self/fd");
  if (directory == nullptr) return 0;
  double count = 0;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread uses this directory stream
  while (const dirent* entry = ::readdir(directory)) {
    if (entry->d_name[0] != '.') ++count;
  }
  ::closedir(directory);
  return count - 1;  // Exclude the descriptor used to read the directory.
}

void append(std::vector<MetricSnapshot>& snapshots, MetricType type, const char* name, const char* help, double value) {
  MetricSnapshot& snapshot = snapshots.emplace_back();
  snapshot.name = name;
  snapshot.help = help;
  snapshot.type = type;
  snapshot.samples.emplace_back().value = value;
}

}  // namespace

void append_process_metrics(std::vector<MetricSnapshot>& snapshots) {
  const std::vector<double> stat = stat_fields();
  if (stat.size() > kStartTicks) {
    const auto ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
    append(snapshots, MetricType::kCounter, "process_cpu_seconds_total", "Total user and system CPU time, in seconds",
           (stat[kUserTicks] + stat[kSystemTicks]) / ticks);
    append(snapshots, MetricType::kGauge, "process_threads", "Number of threads in the process", stat[kThreads]);
    append(snapshots, MetricType::kGauge, "process_start_time_seconds",
           "Process start time, in seconds since the Unix epoch", boot_time_seconds() + stat[kStartTicks] / ticks);
  }
  // Not from /proc/self/stat, where qemu reports no memory.
  double virtual_pages = 0;
  double resident_pages = 0;
  if (std::istringstream(read_status_file("/proc/self/statm")) >> virtual_pages >> resident_pages) {
    const auto page = static_cast<double>(::sysconf(_SC_PAGESIZE));
    append(snapshots, MetricType::kGauge, "process_virtual_memory_bytes", "Virtual memory, in bytes",
           virtual_pages * page);
    append(snapshots, MetricType::kGauge, "process_resident_memory_bytes", "Resident memory, in bytes",
           resident_pages * page);
  }
  append(snapshots, MetricType::kGauge, "process_open_fds", "Open file descriptors", count_open_descriptors());
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    append(snapshots, MetricType::kGauge, "process_max_fds", "Maximum number of open file descriptors",
           static_cast<double>(limit.rlim_cur));
  }
}

}  // namespace skerry::telemetry::internal
