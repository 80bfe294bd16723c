// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/cache/cache_store.h"

#include <utility>

#include "skerry/base/defer.h"

namespace skerry::platform::gateway {

CacheStore::CacheStore(std::uint64_t capacity_bytes, telemetry::Metrics& metrics)
    : shard_capacity_(capacity_bytes / kShards),
      allowance_(std::make_shared<BodyAllowance>(static_cast<std::int64_t>(2 * capacity_bytes))),
      stored_bytes_(metrics.gauge("gateway_cache_bytes", "Memory used by cached responses")),
      evictions_(metrics.counter("gateway_cache_evictions_total", "Cached responses evicted for lack of space")) {}

CacheStore::Locked CacheStore::lock(const std::string& resource) {
  const std::size_t hash = std::hash<std::string>()(resource);
  Shard& shard = shards_[hash % kShards];
  return {std::unique_lock(shard.mutex), shard, shard.versions[hash / kShards % kVersionsPerShard]};
}

CacheStore::Lookup CacheStore::find_in(const Locked& locked, const CacheKey& key, const RequestContext& request) {
  Shard& shard = locked.shard;
  Lookup lookup{.version = locked.version, .purge_count = shard.purge_count};
  const auto found = shard.variants.find(key.resource);
  if (found == shard.variants.end()) return lookup;
  for (const Position position : found->second) {
    const CacheEntry& entry = **position;
    if (entry.key.partition != key.partition) continue;
    std::string selected = selecting_values(request, entry.vary, entry.normalizes_vary);
    const bool matches = selected == entry.selected;
    if (lookup.selected.empty()) lookup.selected = std::move(selected);
    if (!matches) continue;
    shard.entries.splice(shard.entries.begin(), shard.entries, position);
    lookup.entry = *position;
    break;
  }
  return lookup;
}

CacheStore::Lookup CacheStore::find(const CacheKey& key, const RequestContext& request) {
  return find_in(lock(key.resource), key, request);
}

CacheStore::Flight CacheStore::join(const CacheKey& key, const RequestContext& request, const Lookup& seen) {
  std::string name = fmt::format("{}\n{}\n\n{}", key.resource, key.partition, seen.selected);
  auto landed = std::make_shared<Event>();
  const Locked locked = lock(key.resource);
  Shard* shard = &locked.shard;
  if (find_in(locked, key, request).entry != seen.entry) {
    // A fetch on another worker has ended since the lookup.
    landed->set();
    return {.landed = std::move(landed)};
  }
  if (const auto found = shard->flights.find(name); found != shard->flights.end()) return {.landed = found->second};
  if (shard->flights.size() >= kMaxFlightsPerShard) return {};
  shard->flights.emplace(name, landed);
  auto land = [shard, name = std::move(name), landed = std::move(landed)] {
    {
      const std::lock_guard guard(shard->mutex);
      shard->flights.erase(name);
    }
    landed->set();
  };
  return {.lead = std::make_shared<Defer<decltype(land)>>(std::move(land))};
}

bool CacheStore::was_purged(const Shard& shard, const CacheEntry& entry, const Lookup& seen) {
  const std::uint64_t missed = shard.purge_count - seen.purge_count;
  if (missed > shard.purges.size()) return true;
  // After a 304, the entry has the body of the one before it, perhaps with other tags.
  const bool is_revalidated = seen.entry && seen.entry->body == entry.body;
  for (std::size_t i = 0; i < missed; ++i) {
    const CachePurge& selection = *shard.purges[i];
    if (selection.selects(entry.key.resource, entry.head.headers)) return true;
    if (is_revalidated && selection.selects(entry.key.resource, seen.entry->head.headers)) return true;
  }
  return false;
}

bool CacheStore::put(CacheEntryPtr entry, const RequestContext& request, const Lookup& seen) {
  const std::size_t size = entry->size_bytes();
  const Locked locked = lock(entry->key.resource);
  Shard& shard = locked.shard;
  if (locked.version != seen.version || was_purged(shard, *entry, seen)) return false;
  while (find_in(locked, entry->key, request).entry) erase(shard, shard.entries.begin());
  if (size > shard_capacity_) return false;
  while (shard.bytes + size > shard_capacity_) {
    erase(shard, std::prev(shard.entries.end()));
    evictions_.increment();
  }
  std::vector<Position>& variants = shard.variants[entry->key.resource];
  shard.entries.push_front(std::move(entry));
  variants.insert(variants.begin(), shard.entries.begin());
  shard.bytes += size;
  stored_bytes_.add(static_cast<double>(size));
  if (variants.size() > kMaxVariants) {
    erase(shard, variants.back());
    evictions_.increment();
  }
  return true;
}

void CacheStore::erase(Shard& shard, Position position) {
  const auto found = shard.variants.find((*position)->key.resource);
  std::erase(found->second, position);
  if (found->second.empty()) shard.variants.erase(found);
  const std::size_t size = (*position)->size_bytes();
  shard.bytes -= size;
  stored_bytes_.subtract(static_cast<double>(size));
  shard.entries.erase(position);
}

void CacheStore::invalidate(const std::string& resource) {
  const Locked locked = lock(resource);
  ++locked.version;
  while (locked.shard.variants.contains(resource)) erase(locked.shard, locked.shard.variants[resource].back());
}

std::uint64_t CacheStore::purge(const std::shared_ptr<const CachePurge>& selection) {
  std::uint64_t removed = 0;
  for (Shard& shard : shards_) {
    const std::lock_guard guard(shard.mutex);
    ++shard.purge_count;
    shard.purges.push_front(selection);
    if (shard.purges.size() > kMaxRememberedPurges) shard.purges.pop_back();
    for (auto next = shard.entries.begin(); next != shard.entries.end();) {
      const auto position = next++;
      const CacheEntry& entry = **position;
      if (!selection->selects(entry.key.resource, entry.head.headers)) continue;
      if (entry.body) ++removed;
      erase(shard, position);
    }
  }
  return removed;
}

void CacheStore::clear() {
  for (Shard& shard : shards_) {
    const std::lock_guard guard(shard.mutex);
    for (std::uint64_t& version : shard.versions) ++version;
    shard.variants.clear();
    shard.entries.clear();
    stored_bytes_.subtract(static_cast<double>(std::exchange(shard.bytes, 0)));
  }
}

void CacheStore::report(std::vector<MechanismState>& states) const {
  std::size_t entries = 0;
  std::size_t bytes = 0;
  for (const Shard& shard : shards_) {
    const std::lock_guard guard(shard.mutex);
    entries += shard.entries.size();
    bytes += shard.bytes;
  }
  states.push_back({.kind = "cache",
                    .name = "responses",
                    .state = is_enabled() ? "active" : "bypassed",
                    .reason = fmt::format("{} of {} bytes in use", bytes, shard_capacity_ * kShards),
                    .position = is_enabled() ? "on" : "off",
                    .details = {{"entries", std::to_string(entries)}, {"bytes", std::to_string(bytes)}}});
}

Result<bool> CacheStore::set_switch(const SwitchRequest& request) {
  if (request.kind != "cache" || request.name != "responses") return false;
  if (request.position == "purge") {
    clear();
  } else if (request.position == "on" || request.position == "off") {
    is_enabled_ = request.position == "on";
  } else {
    return fail(Error::invalid_argument("unknown position \"{}\"; expected on, off or purge", request.position));
  }
  return true;
}

}  // namespace skerry::platform::gateway
