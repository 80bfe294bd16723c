// SPDX-License-Identifier: Apache-2.0
//
// The entries in this process, and the fetches in progress ("flights"). Thread-safe. One lock covers both for a key, so
// an invalidation detaches the key's flight: later calls do not join it, and its result is not stored.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/base/internal/lru_map.h"
#include "skerry/base/result.h"

namespace skerry::cache::internal {

struct Entry {
  Result<std::shared_ptr<const void>> outcome;
  std::chrono::steady_clock::time_point fresh_until = {};
  /// Until then, the entry may stand in for a failing source.
  std::chrono::steady_clock::time_point usable_until = {};
  /// What the entry counts towards the limit in bytes. Zero if there is no such limit.
  std::size_t bytes = 0;
};

struct Flight {
  /// Written before `ended` is set. Empty if the leader was cancelled or panicked.
  std::optional<Entry> entry;
  Event ended;
};

class MemoryTier {
 public:
  struct Lookup {
    /// Fresh if there is no flight, and otherwise expired or missing.
    std::optional<Entry> entry;
    std::shared_ptr<Flight> flight;
    /// The caller has started the flight and must call finish().
    bool leads = false;
    bool is_coherent = false;
  };

  /// A tier is coherent while it hears of all invalidations. Only then does it keep entries.
  MemoryTier(std::size_t max_entries, std::size_t max_bytes, bool coherent);

  Lookup look_up(const std::string& key);
  /// Ends the flight and stores its entry if that is usable. Returns the number of evicted entries.
  std::size_t finish(const std::string& key, Flight& flight);
  void invalidate(const std::string& key);
  /// Invalidates all keys, and changes whether the tier is coherent if that is given.
  void clear(std::optional<bool> coherent = std::nullopt);

 private:
  struct alignas(64) Shard {
    void erase(const std::string& key);

    std::mutex mutex;
    std::size_t bytes = 0;
    bool coherent = false;
    LruMap<std::string, Entry> entries;
    std::unordered_map<std::string, std::shared_ptr<Flight>> flights;
  };

  Shard& shard_of(const std::string& key);

  std::vector<Shard> shards_;
  const std::size_t max_entries_per_shard_;
  const std::size_t max_bytes_per_shard_;
};

}  // namespace skerry::cache::internal
