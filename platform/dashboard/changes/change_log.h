// SPDX-License-Identifier: Apache-2.0
//
// ChangeLog records who changed what through the dashboard's API. It is a file of JSON lines, changes.jsonl. A full
// file becomes changes.previous.jsonl, replacing the one before it. Thread-safe.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "platform/dashboard/overview_report.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::dashboard {

inline constexpr std::size_t kMaxChangesPerFile = 5'000;
/// Longer descriptions and errors are truncated.
inline constexpr std::size_t kMaxChangeTextBytes = 500;

class ChangeLog {
 public:
  /// With an empty `directory`, the log is kept in memory. `disk` must outlive the log.
  ChangeLog(disk::Disk& disk, std::string directory, std::size_t max_changes_per_file = kMaxChangesPerFile);

  /// Reads the stored changes, skipping damaged lines. Further calls do nothing.
  Task<> open();
  /// The change is durable on return, unless the disk fails: then it stays in memory, and disk_error() is set.
  Task<> record(Change change);

  /// Newest first.
  std::vector<Change> latest(std::size_t limit) const;
  /// Why the last change could not be stored, or empty.
  std::string disk_error() const;

 private:
  Result<std::vector<Change>> read_file(const std::string& path) const;
  Result<> append(const std::string& line, bool rotate);

  disk::Disk& disk_;
  const std::string directory_;
  const std::size_t max_changes_per_file_;
  /// Held while the files are used.
  Mutex writing_;
  bool opened_ = false;
  std::unique_ptr<disk::File> file_;

  mutable std::mutex mutex_;
  std::vector<Change> previous_;
  std::vector<Change> current_;
  std::string disk_error_;
};

}  // namespace skerry::platform::dashboard
