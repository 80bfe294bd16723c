// SPDX-License-Identifier: Apache-2.0
//
// IdentityCache remembers verified credentials until they expire. When it is full, the oldest entries are evicted.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

#include "skerry/auth/identity.h"

namespace skerry::auth::internal {

inline constexpr std::size_t kMaxIdentityCacheBytes = std::size_t{64} << 20;

/// Thread-safe. A credential must end in a signature or digest, because only its end is hashed.
class IdentityCache {
 public:
  explicit IdentityCache(std::size_t max_bytes = kMaxIdentityCacheBytes) : max_shard_bytes_(max_bytes / kShards) {}

  /// Returns null unless an unexpired entry was stored with the same version of the keys.
  IdentityPtr find(std::string_view credential, std::uint64_t version = 0);
  void put(std::string_view credential, IdentityPtr identity, std::chrono::system_clock::time_point expiry,
           std::uint64_t version = 0);

 private:
  static constexpr std::size_t kShards = 32;

  struct Entry {
    std::string credential;
    IdentityPtr identity;
    std::chrono::system_clock::time_point expiry;
    std::uint64_t version = 0;
    std::size_t bytes = 0;
  };
  struct Shard {
    std::mutex mutex;
    std::unordered_map<std::size_t, Entry> by_hash;
    std::deque<std::size_t> oldest_first;
    std::size_t bytes = 0;
  };

  const std::size_t max_shard_bytes_;
  std::array<Shard, kShards> shards_;
};

}  // namespace skerry::auth::internal
