// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/index_cache.h"

#include <utility>

#include "skerry/base/clock.h"

namespace skerry::platform::collector::tsdb {
namespace {

/// An entry with its path, its nodes in the map, and an empty BlockIndex.
constexpr std::size_t kCachedEntryBytes = 384;

}  // namespace

Result<std::shared_ptr<const BlockIndex>> IndexCache::get(const Block& block) {
  std::unique_lock lock(mutex_);
  if (const auto found = by_path_.find(block.path()); found != by_path_.end()) {
    by_path_.touch(found);
    found->value.used = steady_now();
    return found->value.index;
  }
  lock.unlock();
  std::string encoding;
  Result<std::shared_ptr<const BlockIndex>> index = block.read_index([&](std::string_view encoded) {
    encoding = encoded;
    return decode(encoded);
  });
  lock.lock();
  if (!index || by_path_.contains(block.path())) return index;
  const auto [shared, is_new] = labels_.try_emplace(std::move(encoding), SharedLabels{(*index)->labels});
  // Another query has decoded the same labels meanwhile, and only its copy is counted.
  if (shared->second.labels != (*index)->labels) return index;
  if (is_new) bytes_ += shared->first.size() + shared->second.labels->memory_bytes();
  ++shared->second.users;
  by_path_.insert(block.path(), {*index, steady_now(), shared});
  bytes_ += kCachedEntryBytes + (*index)->memory_bytes();
  while (bytes_ > kMaxCachedIndexBytes) evict_oldest();
  return index;
}

std::shared_ptr<const LabelIndex> IndexCache::decode(std::string_view encoded) const {
  {
    const std::scoped_lock lock(mutex_);
    if (const auto found = labels_.find(encoded); found != labels_.end()) return found->second.labels;
  }
  auto labels = std::make_shared<LabelIndex>();
  return labels->decode(encoded) ? labels : nullptr;
}

void IndexCache::evict_oldest() {
  const Entry& oldest = by_path_.begin()->value;
  bytes_ -= kCachedEntryBytes + oldest.index->memory_bytes();
  if (--oldest.labels->second.users == 0) {
    bytes_ -= oldest.labels->first.size() + oldest.labels->second.labels->memory_bytes();
    labels_.erase(oldest.labels);
  }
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
