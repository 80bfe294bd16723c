// SPDX-License-Identifier: Apache-2.0
//
// CacheStore holds the cached responses of all routes, and knows which ones are being fetched. It is split into shards
// by resource, each with its own lock and least-recently-used order. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "platform/gateway/cache/cache_entry.h"
#include "platform/gateway/cache/cache_purge.h"
#include "platform/gateway/stage/component.h"
#include "skerry/async/sync.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

class CacheStore final : public Component {
 public:
  static constexpr std::size_t kShards = 16;
  /// The entries of one resource. Beyond that, the oldest is evicted.
  static constexpr std::size_t kMaxVariants = 32;
  /// Beyond this many fetches per shard, requests are not coalesced and no background refresh starts.
  static constexpr std::size_t kMaxFlightsPerShard = 256;
  /// A fetch that more purges have overtaken is not stored, whatever they selected.
  static constexpr std::size_t kMaxRememberedPurges = 64;

  struct Lookup {
    /// The newest entry for the request, fresh or not.
    CacheEntryPtr entry;
    /// The request's values for the newest Vary of its partition. Empty if nothing varies.
    std::string selected;
    /// For put(): how many invalidations and purges came before the lookup.
    std::uint64_t version = 0;
    std::uint64_t purge_count = 0;
  };

  /// At most one member is set.
  struct Flight {
    /// The caller fetches. Releasing this wakes the followers.
    std::shared_ptr<void> lead;
    /// Another request is fetching, and sets this when it is done.
    std::shared_ptr<Event> landed;
  };

  CacheStore(std::uint64_t capacity_bytes, telemetry::Metrics& metrics);
  ~CacheStore() override { clear(); }

  bool is_enabled() const { return is_enabled_; }
  std::shared_ptr<CachedBody> new_body() const { return std::make_shared<CachedBody>(allowance_); }

  Lookup find(const CacheKey& key, const RequestContext& request);
  /// Leads or follows the fetch of what `seen` lacks. The store must outlive the result.
  Flight join(const CacheKey& key, const RequestContext& request, const Lookup& seen);
  /// Replaces the entries for `request`. Returns false if the entry is too large, or if it was invalidated or purged
  /// after the lookup that returned `seen`.
  bool put(CacheEntryPtr entry, const RequestContext& request, const Lookup& seen);
  void invalidate(const std::string& resource);
  /// Removes the selected responses and returns their number. Those that are being fetched will not be stored. Visits
  /// every entry.
  std::uint64_t purge(const std::shared_ptr<const CachePurge>& selection);

  void report(std::vector<MechanismState>& states) const override;
  Result<bool> set_switch(const SwitchRequest& request) override;

 private:
  static constexpr std::size_t kVersionsPerShard = 1024;
  using Position = std::list<CacheEntryPtr>::iterator;

  struct alignas(64) Shard {
    mutable std::mutex mutex;
    /// Most recently used first. Not an LruMap, because a resource has several entries, each with its own place.
    std::list<CacheEntryPtr> entries;
    /// By resource, newest first.
    std::unordered_map<std::string, std::vector<Position>> variants;
    std::unordered_map<std::string, std::shared_ptr<Event>> flights;
    /// Invalidation counts by hash. A collision merely keeps one response from being stored.
    std::array<std::uint64_t, kVersionsPerShard> versions{};
    /// The latest of `purge_count` purges, newest first. A response's tags are unknown until it arrives.
    std::deque<std::shared_ptr<const CachePurge>> purges;
    std::uint64_t purge_count = 0;
    std::size_t bytes = 0;
  };

  /// A resource's shard, locked.
  struct Locked {
    std::unique_lock<std::mutex> lock;
    Shard& shard;
    std::uint64_t& version;
  };

  Locked lock(const std::string& resource);
  /// Moves the entry that it finds to the front of the shard.
  static Lookup find_in(const Locked& locked, const CacheKey& key, const RequestContext& request);
  void erase(Shard& shard, Position position);
  static bool was_purged(const Shard& shard, const CacheEntry& entry, const Lookup& seen);
  void clear();

  const std::uint64_t shard_capacity_;
  const std::shared_ptr<BodyAllowance> allowance_;
  telemetry::Gauge stored_bytes_;
  telemetry::Counter evictions_;
  std::atomic<bool> is_enabled_ = true;
  std::array<Shard, kShards> shards_;
};

}  // namespace skerry::platform::gateway
