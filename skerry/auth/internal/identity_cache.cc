// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/internal/identity_cache.h"

#include <algorithm>

#include "skerry/base/clock.h"

namespace skerry::auth::internal {
namespace {

constexpr std::size_t kHashedBytes = 32;
/// Links and allocator overhead.
constexpr std::size_t kNodeBytes = 48;

std::size_t hash_end(std::string_view text) {
  return std::hash<std::string_view>()(text.substr(text.size() - std::min(text.size(), kHashedBytes)));
}

std::size_t footprint(const std::vector<std::string>& texts) {
  std::size_t bytes = texts.capacity() * sizeof(std::string);
  for (const std::string& text : texts) bytes += text.size();
  return bytes;
}

std::size_t footprint(const Identity& identity) {
  std::size_t bytes =
      sizeof(Identity) + identity.subject.size() + footprint(identity.scopes) + footprint(identity.roles);
  for (const auto& claim : identity.claims)
    bytes += kNodeBytes + sizeof(claim) + claim.first.size() + footprint(claim.second);
  return bytes;
}

}  // namespace

IdentityPtr IdentityCache::find(std::string_view credential, std::uint64_t version) {
  const std::size_t hash = hash_end(credential);
  const auto now = system_now();
  Shard& shard = shards_[hash % kShards];
  const std::lock_guard lock(shard.mutex);
  const auto found = shard.by_hash.find(hash);
  if (found == shard.by_hash.end()) return nullptr;
  // The comparison need not take constant time: only a caller who already knows the signature reaches it.
  const Entry& entry = found->second;
  return entry.version == version && now < entry.expiry && entry.credential == credential ? entry.identity : nullptr;
}

void IdentityCache::put(std::string_view credential, IdentityPtr identity, std::chrono::system_clock::time_point expiry,
                        std::uint64_t version) {
  const std::size_t hash = hash_end(credential);
  const std::size_t bytes = kNodeBytes + sizeof(Entry) + credential.size() + footprint(*identity);
  const auto now = system_now();
  Shard& shard = shards_[hash % kShards];
  const std::lock_guard lock(shard.mutex);
  const auto [place, is_new] = shard.by_hash.try_emplace(hash);
  if (is_new) shard.oldest_first.push_back(hash);
  shard.bytes = shard.bytes - place->second.bytes + bytes;
  place->second = {std::string(credential), std::move(identity), expiry, version, bytes};
  while (!shard.oldest_first.empty()) {
    const auto oldest = shard.by_hash.find(shard.oldest_first.front());
    if (shard.bytes <= max_shard_bytes_ && now < oldest->second.expiry) break;
    shard.bytes -= oldest->second.bytes;
    shard.by_hash.erase(oldest);
    shard.oldest_first.pop_front();
  }
}

}  // namespace skerry::auth::internal
