// SPDX-License-Identifier: Apache-2.0
//
// IndexCache keeps the indexes of the blocks that queries have used recently.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string>

#include "platform/collector/metrics/block.h"
#include "skerry/base/internal/lru_map.h"

namespace skerry::platform::collector::tsdb {

inline constexpr std::size_t kMaxCachedIndexBytes = 64 * 1024 * 1024;
inline constexpr std::chrono::minutes kCachedIndexIdleTimeout{3};

/// Thread-safe.
class IndexCache {
 public:
  Result<std::shared_ptr<const BlockIndex>> get(const Block& block);
  /// Evicts the indexes that have been idle for kCachedIndexIdleTimeout.
  void expire();
  std::size_t bytes() const;

 private:
  struct Entry {
    std::shared_ptr<const BlockIndex> index;
    std::chrono::steady_clock::time_point used;
  };
  void evict_oldest();

  mutable std::mutex mutex_;
  LruMap<std::string, Entry> by_path_;
  std::size_t bytes_ = 0;
};

}  // namespace skerry::platform::collector::tsdb
