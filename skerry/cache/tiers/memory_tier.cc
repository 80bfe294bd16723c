// SPDX-License-Identifier: Apache-2.0
#include "skerry/cache/tiers/memory_tier.h"

#include <algorithm>

#include "skerry/base/defer.h"
#include "skerry/base/internal/clock_shift.h"

namespace skerry::cache::internal {
namespace {

constexpr std::size_t kMaxShards = 32;
// Smaller shards would fill unevenly and evict early.
constexpr std::size_t kMinEntriesPerShard = 256;
constexpr std::size_t kMinBytesPerShard = 16 * 1024 * 1024;

std::size_t shard_count(std::size_t limit, std::size_t min_share) {
  return limit == 0 ? kMaxShards : std::clamp<std::size_t>(limit / min_share, 1, kMaxShards);
}

}  // namespace

MemoryTier::MemoryTier(std::size_t max_entries, std::size_t max_bytes, bool coherent)
    : shards_(std::min(shard_count(max_entries, kMinEntriesPerShard), shard_count(max_bytes, kMinBytesPerShard))),
      max_entries_per_shard_(max_entries / shards_.size()),
      max_bytes_per_shard_(max_bytes / shards_.size()) {
  clear(coherent);
}

MemoryTier::Lookup MemoryTier::look_up(const std::string& key) {
  const auto now = skerry::internal::expiry_now();
  Shard& shard = shard_of(key);
  const std::lock_guard lock(shard.mutex);
  Lookup lookup{.is_coherent = shard.coherent};
  if (const auto found = shard.entries.find(key); found != shard.entries.end()) {
    shard.entries.touch(found);
    lookup.entry = found->value;
    if (now < lookup.entry->fresh_until) return lookup;
  }
  std::shared_ptr<Flight>& flight = shard.flights[key];
  lookup.leads = flight == nullptr;
  if (lookup.leads) flight = std::make_shared<Flight>();
  lookup.flight = flight;
  return lookup;
}

std::size_t MemoryTier::finish(const std::string& key, Flight& flight) {
  const Defer wake_followers([&] { flight.ended.set(); });
  const auto now = skerry::internal::expiry_now();
  Shard& shard = shard_of(key);
  const std::lock_guard lock(shard.mutex);
  const auto current = shard.flights.find(key);
  if (current == shard.flights.end() || current->second.get() != &flight) return 0;
  shard.flights.erase(current);
  if (!flight.entry) return 0;
  shard.erase(key);
  if (!shard.coherent || flight.entry->usable_until <= now) return 0;
  // An entry that can never fit is the only one to go.
  if (flight.entry->bytes > max_bytes_per_shard_) return 1;

  shard.entries.insert(key, *flight.entry);
  shard.bytes += flight.entry->bytes;
  std::size_t evicted = 0;
  for (; shard.entries.size() > max_entries_per_shard_ || shard.bytes > max_bytes_per_shard_; ++evicted) {
    shard.erase(shard.entries.begin()->key);
  }
  return evicted;
}

void MemoryTier::Shard::erase(const std::string& key) {
  const auto found = entries.find(key);
  if (found == entries.end()) return;
  bytes -= found->value.bytes;
  entries.erase(found);
}

void MemoryTier::invalidate(const std::string& key) {
  Shard& shard = shard_of(key);
  const std::lock_guard lock(shard.mutex);
  shard.erase(key);
  shard.flights.erase(key);
}

void MemoryTier::clear(std::optional<bool> coherent) {
  for (Shard& shard : shards_) {
    const std::lock_guard lock(shard.mutex);
    shard.coherent = coherent.value_or(shard.coherent);
    shard.entries.clear();
    shard.bytes = 0;
    shard.flights.clear();
  }
}

MemoryTier::Shard& MemoryTier::shard_of(const std::string& key) {
  return shards_[std::hash<std::string>()(key) % shards_.size()];
}

}  // namespace skerry::cache::internal
