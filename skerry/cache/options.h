// SPDX-License-Identifier: Apache-2.0
//
// The options of cache::Cache.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "skerry/redis/client_options.h"

namespace skerry::cache {

/// A longer key is loaded every time.
inline constexpr std::size_t kMaxKeyBytes = 1024;

struct Options {
  /// Labels the metrics. Caches of the same name share their entries on Redis. Letters, digits, '.', '_' and '-'.
  std::string name;
  /// The longest time for which a value is fresh.
  std::chrono::milliseconds ttl = std::chrono::minutes(1);
  /// The same for NOT_FOUND and for an empty std::optional, at most `ttl`. Zero turns negative entries off. A NOT_FOUND
  /// that is the server's fault is not kept.
  std::chrono::milliseconds negative_ttl = std::chrono::seconds(5);
  /// How long after its expiry a value may still be returned if the source fails. That is for UNAVAILABLE,
  /// DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, ABORTED, INTERNAL and UNKNOWN, and never for an invalidated value. Give the
  /// load a timeout or a circuit breaker, so that it fails before the caller's deadline.
  std::chrono::milliseconds stale_if_error{0};
  /// Each lifetime is shortened by a random fraction up to this one, so that entries do not expire together.
  double jitter = 0.1;
  /// The entries in this process; the least recently used are evicted. With zero, every call asks Redis.
  std::size_t max_entries = 10'000;
  /// With an empty URL, the cache lives in memory only. While the subscription to invalidations is interrupted, the
  /// memory is emptied and bypassed. An ACL user needs "~cache:* &cache:* +@read +@write +@scripting +@pubsub +time",
  /// and also "+select" for a database other than 0, "+role" with sentinels, and "+cluster|slots +asking" in a cluster.
  /// An entry is the hash "cache:NAME:KEY". To invalidate it by hand, delete it, and publish its name on the channel
  /// "cache:NAME".
  skerry::redis::ClientOptions redis = {};
  /// How long to wait for a reply from Redis before going on without it.
  std::chrono::milliseconds redis_timeout{500};
  /// How long to wait for another instance that is loading the same key.
  std::chrono::milliseconds lease_time = std::chrono::seconds(2);
  /// A larger encoded value is not written to Redis.
  std::size_t max_value_bytes = 1024 * 1024;
  /// Limits the entries in this process by size as well. An entry counts as its key, its encoded value and 256 bytes.
  /// Zero means that only `max_entries` applies. A limit of 32 MiB or more may be split into parts of at least 16 MiB.
  /// An entry that exceeds its part is returned but not kept. The type needs a codec for this, and its real memory can
  /// differ from its encoding.
  std::size_t max_memory_bytes = 0;
};

}  // namespace skerry::cache
