// SPDX-License-Identifier: Apache-2.0
//
// Reports on the dashboard's overview that a disk under the data directory is nearly full, or soon will be.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "platform/dashboard/api_group.h"

namespace skerry::platform {

struct DiskUsage {
  std::filesystem::path mount_point;
  /// The outermost part of the data directory that lies on this disk.
  std::filesystem::path folder = {};
  std::uint64_t total_bytes = 0;
  std::uint64_t free_bytes = 0;
  /// Both zero on a file system without a limit on files.
  std::uint64_t total_files = 0;
  std::uint64_t free_files = 0;
};

/// The disks of `data`, of its folders, and of the services' folders, each once. Blocks.
Result<std::vector<DiskUsage>> disks_under(const std::filesystem::path& data);

/// Tells from the free space at each look how fast a disk fills. Pure.
class DiskTrend {
 public:
  /// Returns the time until the disk is full, if its free space has fallen in each of the last five minutes. The
  /// slowest of them sets the pace, so that one large file is no trend.
  std::optional<std::chrono::duration<double>> add(std::uint64_t free_bytes, std::chrono::steady_clock::time_point now);

 private:
  /// A minute or more apart, oldest first.
  std::deque<std::pair<std::chrono::steady_clock::time_point, double>> samples_;
};

/// Pure.
std::optional<dashboard::Problem> problem_of_disk(const DiskUsage& disk,
                                                  std::optional<std::chrono::duration<double>> time_left = {});

class DiskProblems final : public dashboard::ApiGroup {
 public:
  explicit DiskProblems(std::filesystem::path data) : data_(std::move(data)) {}

  void add_routes(http::Routes&) override {}
  std::string subject() const override { return "the data directory"; }
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  const std::filesystem::path data_;
  std::mutex mutex_;
  /// By mount point.
  std::map<std::filesystem::path, DiskTrend> trends_;
};

}  // namespace skerry::platform
