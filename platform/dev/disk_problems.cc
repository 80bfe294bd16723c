// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/disk_problems.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <limits>
#include <set>

#include "skerry/async/blocking.h"
#include "skerry/base/clock.h"

namespace skerry::platform {
namespace {

constexpr std::uint64_t kDiskMebibyte = 1024 * 1024;
// A disk is nearly full below a tenth of its size and below this, which is before the collector gives up old data.
constexpr std::uint64_t kLowFreeBytes = 1024 * kDiskMebibyte;
constexpr std::uint64_t kLowFreeFiles = 10'000;
// A disk is full below a hundredth of its size and below this.
constexpr std::uint64_t kNoFreeBytes = 16 * kDiskMebibyte;

constexpr std::chrono::minutes kTrendStep{1};
constexpr std::size_t kTrendSteps = 5;
// A disk that would be full within this time is a problem, however much is free.
constexpr std::chrono::minutes kMinTimeLeft{30};

std::optional<dev_t> device_of(const std::filesystem::path& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return status.st_dev;
}

std::filesystem::path mount_point_of(const std::filesystem::path& folder) {
  std::error_code failed;
  std::filesystem::path path = std::filesystem::canonical(folder, failed);
  if (failed) return folder;
  while (path.has_relative_path() && device_of(path.parent_path()) == device_of(path)) path = path.parent_path();
  return path;
}

}  // namespace

Result<std::vector<DiskUsage>> disks_under(const std::filesystem::path& data) {
  std::vector<std::filesystem::path> folders{data};
  for (const std::filesystem::path& parent : {data, data / "services"}) {
    std::error_code failed;
    for (std::filesystem::directory_iterator entry(parent, failed), end; entry != end; entry.increment(failed)) {
      folders.push_back(entry->path());
    }
  }
  std::vector<DiskUsage> disks;
  std::set<dev_t> seen;
  for (const std::filesystem::path& folder : folders) {
    const std::optional<dev_t> device = device_of(folder);
    if (device && !seen.insert(*device).second) continue;
    struct statvfs usage{};
    if (::statvfs(folder.c_str(), &usage) == 0) {
      disks.push_back({mount_point_of(folder), folder, usage.f_blocks * usage.f_frsize, usage.f_bavail * usage.f_frsize,
                       usage.f_files, usage.f_favail});
    } else if (folder == data) {
      return fail(system_error(errno, "cannot measure the free space of " + data.string()));
    }
  }
  return disks;
}

std::optional<std::chrono::duration<double>> DiskTrend::add(std::uint64_t free_bytes,
                                                            std::chrono::steady_clock::time_point now) {
  const auto free = static_cast<double>(free_bytes);
  if (samples_.empty() || now - samples_.back().first >= kTrendStep) samples_.emplace_back(now, free);
  while (samples_.size() > kTrendSteps + 1 || now - samples_.front().first > 2 * kTrendSteps * kTrendStep)
    samples_.pop_front();
  if (samples_.size() <= kTrendSteps) return std::nullopt;
  double pace = std::numeric_limits<double>::max();
  for (std::size_t i = 1; i < samples_.size(); ++i) {
    const std::chrono::duration<double> step = samples_[i].first - samples_[i - 1].first;
    pace = std::min(pace, (samples_[i - 1].second - samples_[i].second) / step.count());
  }
  return pace > 0 ? std::optional(std::chrono::duration<double>(free / pace)) : std::nullopt;
}

std::optional<dashboard::Problem> problem_of_disk(const DiskUsage& disk,
                                                  std::optional<std::chrono::duration<double>> time_left) {
  using dashboard::Severity;
  const bool lacks_bytes = disk.free_bytes < std::min(disk.total_bytes / 10, kLowFreeBytes);
  const bool lacks_files = disk.free_files < std::min(disk.total_files / 10, kLowFreeFiles);
  const bool is_filling = time_left && *time_left < kMinTimeLeft;
  if (!lacks_bytes && !lacks_files && !is_filling) return std::nullopt;
  const bool is_full =
      disk.free_bytes < std::min(disk.total_bytes / 100, kNoFreeBytes) || (lacks_files && disk.free_files == 0);
  const std::string state = is_full      ? "is full"
                            : is_filling ? "will be full in about " + dashboard::seconds_text(time_left->count())
                                         : "is nearly full";
  const std::string left =
      lacks_bytes || !lacks_files
          ? fmt::format("{} of {} MiB are free", disk.free_bytes / kDiskMebibyte, disk.total_bytes / kDiskMebibyte)
          : fmt::format("{} of {} inodes are free", disk.free_files, disk.total_files);
  return dashboard::Problem{
      .id = "disk/" + disk.mount_point.string(),
      .severity = is_full ? Severity::kCritical : Severity::kWarning,
      .title = fmt::format("The disk at {} {}", disk.mount_point.string(), state),
      .cause = fmt::format("{}, and writes to {} fail on a full disk; free some space or enlarge the disk", left,
                           disk.folder.string()),
      .link = "#/logs?level=warning",
      .link_text = "Show warnings",
      .role = dashboard::Role::kShared,
      .about = "the disk at " + disk.mount_point.string()};
}

Task<std::vector<dashboard::Problem>> DiskProblems::problems() {
  const auto measure = [data = data_] { return disks_under(data); };
  const std::vector<DiskUsage> disks = co_await blocking(measure);
  std::vector<dashboard::Problem> found;
  const std::lock_guard lock(mutex_);
  for (const DiskUsage& disk : disks) {
    const auto time_left = trends_[disk.mount_point].add(disk.free_bytes, steady_now());
    if (auto problem = problem_of_disk(disk, time_left)) found.push_back(*std::move(problem));
  }
  co_return found;
}

}  // namespace skerry::platform
