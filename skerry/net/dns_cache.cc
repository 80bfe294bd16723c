// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/dns_cache.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <utility>

#include "skerry/async/single_flight.h"
#include "skerry/base/clock.h"

namespace skerry::net {

using Addresses = std::vector<Address>;

/// Kept alive while a lookup is in flight.
struct DnsCache::State {
  struct Entry {
    Result<Addresses> answer;
    std::chrono::steady_clock::time_point until;
  };

  const DnsCacheOptions options;
  SingleFlight<std::string, Addresses> look_ups;
  std::mutex mutex;
  std::map<HostPort, Entry> entries;

  void keep(const HostPort& target, const Result<Addresses>& answer) {
    const auto until = steady_now() + (answer ? options.time_to_live : options.failure_time_to_live);
    const std::lock_guard lock(mutex);
    entries.insert_or_assign(target, Entry{answer, until});
    if (entries.size() <= options.max_names) return;
    entries.erase(std::ranges::min_element(entries, {}, [](const auto& entry) { return entry.second.until; }));
  }
  std::optional<Result<Addresses>> find(const HostPort& target) {
    const std::lock_guard lock(mutex);
    const auto found = entries.find(target);
    if (found == entries.end() || found->second.until <= steady_now()) return std::nullopt;
    return found->second.answer;
  }
};

DnsCache::DnsCache(DnsCacheOptions options) : state_(std::make_shared<State>(std::move(options))) {}

DnsCache::~DnsCache() = default;

Task<Addresses> DnsCache::look_up(std::shared_ptr<State> state, HostPort target) {
  const auto& ask = state->options.look_up;
  Task<Addresses> asking = ask ? ask(target) : net::resolve(target);
  Result<Addresses> answer = co_await std::move(asking).result();
  state->keep(target, answer);
  co_return co_await std::move(answer);
}

Task<Addresses> DnsCache::resolve(HostPort target) {
  if (target.is_unix() || Address::from_ip(target.host, target.port)) co_return co_await net::resolve(target);
  if (std::optional<Result<Addresses>> known = state_->find(target)) co_return co_await *std::move(known);
  co_return co_await state_->look_ups.run(target.to_string(),
                                          [state = state_, target] { return look_up(state, target); });
}

void DnsCache::forget(const HostPort& target) {
  const std::lock_guard lock(state_->mutex);
  state_->entries.erase(target);
}

}  // namespace skerry::net
