// SPDX-License-Identifier: Apache-2.0
//
// The shared tier on Redis. An entry is the hash "cache:NAME:KEY", which scripts read and write by the server's clock.
// The channel "cache:NAME" carries the Redis keys of invalidated entries; any other message invalidates all.
#pragma once

#include "skerry/cache/options.h"
#include "skerry/cache/tiers/shared_tier.h"
#include "skerry/redis/client.h"

namespace skerry::cache::internal {

class RedisTier final : public SharedTier {
 public:
  RedisTier(redis::Client client, const Options& options);

  Task<SharedLookup> look_up(std::string_view key) override;
  Task<> fill(std::string_view key, std::string token, SharedEntry entry, std::chrono::milliseconds keep_for) override;
  Task<> release(std::string_view key, std::string token) override;
  Task<> invalidate(std::string_view key) override;
  Task<> clear() override;
  Task<> forward_invalidations(MemoryTier& memory) override;

 private:
  std::string redis_key(std::string_view key) const { return std::string(prefix_).append(key); }

  const redis::Client client_;
  const std::string channel_;
  const std::string prefix_;
  const std::chrono::milliseconds lease_time_;
  const redis::Script look_up_, fill_, release_, invalidate_;
};

}  // namespace skerry::cache::internal
