// SPDX-License-Identifier: Apache-2.0
//
// Caches DNS results and merges concurrent lookups of the same name. The system resolver does not report record TTLs,
// so one `time_to_live` applies to all names. Call forget() when none of a name's addresses is reachable.
//
//   net::DnsCache cache;
//   std::vector<net::Address> addresses = co_await cache.resolve({"example.org", 443});
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/net/address.h"

namespace skerry::net {

struct DnsCacheOptions {
  /// How long a successful lookup is cached.
  std::chrono::milliseconds time_to_live{30'000};
  /// How long a failed lookup is cached. Short, so that a newly created name is found soon.
  std::chrono::milliseconds failure_time_to_live{1'000};
  /// When the cache is full, new names evict the entries that expire first.
  std::size_t max_names = 1'000;
  /// Resolves a name; may be called on any worker. If empty, net::resolve is used.
  std::function<Task<std::vector<Address>>(HostPort)> look_up = nullptr;
};

/// Thread-safe: may be used on any worker.
class DnsCache {
 public:
  explicit DnsCache(DnsCacheOptions options = {});
  ~DnsCache();
  DnsCache(const DnsCache&) = delete;
  DnsCache& operator=(const DnsCache&) = delete;

  /// Like net::resolve. IP literals and socket paths are not cached. Cancellation ends the wait immediately, even if
  /// the lookup is still running.
  Task<std::vector<Address>> resolve(HostPort target);
  /// Removes the cached result, so that the next resolve() looks the name up again.
  void forget(const HostPort& target);

 private:
  struct State;
  static Task<std::vector<Address>> look_up(std::shared_ptr<State> state, HostPort target);
  const std::shared_ptr<State> state_;
};

}  // namespace skerry::net
