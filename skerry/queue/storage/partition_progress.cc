// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/partition_progress.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <limits>

namespace skerry::queue::internal {
namespace {

constexpr std::string_view kProgressFormat = "skerry-queue-1";

}  // namespace

PartitionProgress::PartitionProgress(std::int64_t committed, std::string_view metadata)
    : next_(std::max<std::int64_t>(committed, 0)), read_(next_) {
  if (committed < 0 || !metadata.starts_with(kProgressFormat)) return;
  metadata.remove_prefix(kProgressFormat.size());
  while (metadata.starts_with(' ')) {
    std::int64_t distance = 0;
    const char* end = std::from_chars(metadata.begin() + 1, metadata.end(), distance).ptr;
    if (distance <= 0 || distance > std::numeric_limits<std::int64_t>::max() - next_) return;
    unfinished_.insert(next_);
    next_ += distance;
    metadata = std::string_view(end, metadata.end());
  }
}

PartitionProgress::Status PartitionProgress::start(std::int64_t record) {
  // Retention has deleted the records that were skipped.
  unfinished_.erase(unfinished_.lower_bound(read_), unfinished_.lower_bound(record));
  read_ = record + 1;
  if (record < next_) return unfinished_.contains(record) ? Status::kInterrupted : Status::kFinished;
  unfinished_.insert(record);
  next_ = record + 1;
  return Status::kNew;
}

std::int64_t PartitionProgress::skip_to(std::int64_t first) {
  const auto started = std::erase_if(unfinished_, [first](std::int64_t record) { return record < first; });
  const std::int64_t waiting = std::max<std::int64_t>(first - next_, 0);
  next_ += waiting;
  return static_cast<std::int64_t>(started) + waiting;
}

std::string PartitionProgress::metadata() const {
  std::string text(kProgressFormat);
  for (auto at = unfinished_.begin(); at != unfinished_.end(); ++at) {
    const auto following = std::next(at);
    text += ' ';
    text += std::to_string((following == unfinished_.end() ? next_ : *following) - *at);
  }
  return text;
}

}  // namespace skerry::queue::internal
