// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/load_balancing/dns_instances.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include "platform/gateway/load_balancing/upstream.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/http/uri.h"
#include "skerry/net/happy_eyeballs.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

/// The time between lookups, which grows while they fail. The system's resolver does not tell a record's TTL.
constexpr BackoffPolicy kDnsPause{.first = std::chrono::seconds(5), .max = std::chrono::seconds(30), .jitter = 0.2};

using HostSet = std::set<net::HostPort>;

HostSet hosts_of(const std::vector<net::Address>& addresses) {
  HostSet hosts;
  for (const net::Address& address : addresses) hosts.insert({address.ip(), address.port()});
  return hosts;
}

/// A server with an IPv4 and an IPv6 address would count twice, and often only one of the two kinds is reachable.
/// Returns the addresses of the first kind that is.
Task<HostSet> reachable_kind(std::vector<net::Address> addresses, std::chrono::milliseconds timeout) {
  std::vector<net::Address> preferred;
  std::vector<net::Address> others;
  for (const net::Address& address : addresses) {
    (address.family() == addresses.front().family() ? preferred : others).push_back(address);
  }
  if (others.empty()) co_return hosts_of(preferred);
  if (co_await with_timeout(timeout, net::connect_any(preferred)).result()) co_return hosts_of(preferred);
  (void)co_await with_timeout(timeout, net::connect_any(others));
  co_return hosts_of(others);
}

bool is_host_name(const net::HostPort& address) {
  return !address.is_unix() && address.host != "localhost" && !net::Address::from_ip(address.host, address.port);
}

}  // namespace

Task<> follow_dns(UpstreamOptions upstream, Live<http::Endpoints> endpoints, LookUpHost look_up) {
  const bool is_url = dynamic_cast<http::AuthorityResolver*>(upstream.resolver.get()) != nullptr;
  if (!is_url || !upstream.settings.addresses.empty()) co_return;
  net::HostPort name = endpoints.get()->front().address;
  if (!is_host_name(name)) co_return;
  if (name.port == 0) name.port = http::default_port(upstream.scheme);
  const std::size_t limit = upstream.settings.max_dns_addresses;
  HostSet answered;
  HostSet chosen;
  bool stands_for_name = true;
  bool was_failing = false;
  bool was_cut = false;
  for (Backoff pause(kDnsPause);; co_await sleep(pause.next())) {
    Result<std::vector<net::Address>> found = co_await look_up(name).result();
    if (!std::exchange(was_failing, !found) && !found) {
      log::warning("cannot look up an upstream; keeping its last addresses",
                   {{"host", name.host}, {"error", found.error().message()}});
    }
    if (!found) continue;
    pause.reset();
    const bool is_cut = found->size() > limit;
    if (!std::exchange(was_cut, is_cut) && is_cut) {
      log::warning("an upstream's name has too many addresses; using only the first ones (see max_dns_addresses)",
                   {{"host", name.host}, {"addresses", found->size()}, {"limit", limit}});
    }
    if (is_cut) found->resize(limit);
    if (HostSet answer = hosts_of(*found); answer != answered) {
      Result<HostSet> reachable = co_await reachable_kind(*found, upstream.connect_timeout).result();
      if (!reachable) continue;
      stands_for_name = stands_for_name && reachable->size() == 1 && (chosen.empty() || chosen == *reachable);
      chosen = *std::move(reachable);
      answered = std::move(answer);
    }
    if (stands_for_name) continue;
    http::Endpoints next;
    for (const net::HostPort& address : chosen) next.push_back({.address = address});
    endpoints.set(std::move(next));
  }
}

}  // namespace skerry::platform::gateway
