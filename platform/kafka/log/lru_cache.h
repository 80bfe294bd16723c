// SPDX-License-Identifier: Apache-2.0
//
// LruCache is a thread-safe cache bounded by total weight that evicts the least recently used value. Values should be
// shared pointers, so that they stay valid after eviction.
//
//   LruCache<std::string, std::shared_ptr<const Index>> cache(max_bytes);
//   cache.put(path, index, index->bytes());
#pragma once

#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>

#include "skerry/base/internal/lru_map.h"

namespace skerry::platform::kafka::log {

template <class Key, class Value, class Hash = std::hash<LruKeyView<Key>>>
class LruCache {
 public:
  explicit LruCache(std::size_t max_weight) : max_weight_(max_weight) {}
  LruCache(const LruCache&) = delete;
  LruCache& operator=(const LruCache&) = delete;

  std::optional<Value> get(const Key& key) {
    std::lock_guard lock(mutex_);
    const auto it = entries_.find(key);
    if (it == entries_.end()) return std::nullopt;
    entries_.touch(it);
    return it->value.cached;
  }
  /// Replaces any existing value. A value whose weight exceeds the capacity is not cached.
  void put(const Key& key, Value value, std::size_t weight) {
    std::lock_guard lock(mutex_);
    if (const auto old = entries_.find(key); old != entries_.end()) erase(old);
    if (weight > max_weight_) return;
    while (weight_ + weight > max_weight_) erase(entries_.begin());
    entries_.insert(key, {std::move(value), weight});
    weight_ += weight;
  }
  void erase(const Key& key) {
    std::lock_guard lock(mutex_);
    if (const auto it = entries_.find(key); it != entries_.end()) erase(it);
  }
  std::size_t weight() const {
    std::lock_guard lock(mutex_);
    return weight_;
  }

 private:
  struct Weighted {
    Value cached;
    std::size_t weight;
  };
  using Entries = LruMap<Key, Weighted, Hash>;

  void erase(typename Entries::Iterator it) {
    weight_ -= it->value.weight;
    entries_.erase(it);
  }

  const std::size_t max_weight_;
  mutable std::mutex mutex_;
  Entries entries_;
  std::size_t weight_ = 0;
};

}  // namespace skerry::platform::kafka::log
