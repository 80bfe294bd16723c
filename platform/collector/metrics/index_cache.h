// SPDX-License-Identifier: Apache-2.0
//
// IndexCache keeps the indexes of the blocks that queries have used recently. The blocks of a service usually
// have the same series, so their labels, which are most of an index, are decoded and kept only once.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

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
  struct SharedLabels {
    std::shared_ptr<const LabelIndex> labels;
    /// The entries that refer to it.
    std::size_t users = 0;
  };
  using LabelsByEncoding = std::map<std::string, SharedLabels, std::less<>>;
  struct Entry {
    std::shared_ptr<const BlockIndex> index;
    std::chrono::steady_clock::time_point used;
    LabelsByEncoding::iterator labels;
  };
  std::shared_ptr<const LabelIndex> decode(std::string_view encoded) const;
  void evict_oldest();

  mutable std::mutex mutex_;
  LruMap<std::string, Entry> by_path_;
  LabelsByEncoding labels_;
  std::size_t bytes_ = 0;
};

}  // namespace skerry::platform::collector::tsdb
