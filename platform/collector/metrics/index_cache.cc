// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/index_cache.h"

#include "skerry/base/clock.h"

namespace skerry::platform::collector::tsdb {

Result<std::shared_ptr<const BlockIndex>> IndexCache::get(const Block& block) {
  std::unique_lock lock(mutex_);
  if (const auto found = by_path_.find(block.path()); found != by_path_.end()) {
    by_path_.touch(found);
    found->value.used = steady_now();
    return found->value.index;
  }
  lock.unlock();
  Result<std::shared_ptr<const BlockIndex>> index = block.read_index();
  lock.lock();
  if (!index || by_path_.contains(block.path())) return index;
  by_path_.insert(block.path(), {*index, steady_now()});
  bytes_ += (*index)->memory_bytes();
  while (bytes_ > kMaxCachedIndexBytes) evict_oldest();
  return index;
}

void IndexCache::evict_oldest() {
  bytes_ -= by_path_.begin()->value.index->memory_bytes();
  by_path_.erase(by_path_.begin());
}

void IndexCache::expire() {
  const std::scoped_lock lock(mutex_);
  while (!by_path_.empty() && steady_now() - by_path_.begin()->value.used >= kCachedIndexIdleTimeout) evict_oldest();
}

std::size_t IndexCache::bytes() const {
  const std::scoped_lock lock(mutex_);
  return bytes_;
}

}  // namespace skerry::platform::collector::tsdb
