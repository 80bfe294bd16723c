// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/storage/file_remover.h"

#include <utility>

namespace skerry::platform::collector {

bool is_missing(disk::Disk& disk, const std::string& path) {
  const Result<std::uint64_t> size = disk.size(path);
  return !size && size.error().code() == Code::kNotFound;
}

Result<> FileRemover::remove(const std::string& path, IfStuck if_stuck) {
  Result<> removed = disk_.remove(path);
  const std::scoped_lock lock(mutex_);
  if (removed || removed.error().code() == Code::kNotFound) {
    stuck_.erase(path);
    return {};
  }
  if (stuck_.contains(path)) return {};
  failure_ = Error(removed.error()).annotate("an old file stays on the disk until its permissions allow deleting it");
  if (if_stuck == IfStuck::kKeep || stuck_.size() >= kMaxStuckFiles) return removed;
  stuck_.insert(path);
  return {};
}

void FileRemover::retry() {
  std::unique_lock lock(mutex_);
  const std::set<std::string> paths = stuck_;
  lock.unlock();
  for (const std::string& path : paths) (void)remove(path);
}

std::optional<Error> FileRemover::take_failure() {
  const std::scoped_lock lock(mutex_);
  return std::exchange(failure_, std::nullopt);
}

}  // namespace skerry::platform::collector
