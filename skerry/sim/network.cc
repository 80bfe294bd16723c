// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/network.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/base/ids.h"
#include "skerry/sim/host.h"
#include "skerry/sim/internal/connection.h"

namespace skerry::sim {
namespace {

constexpr std::size_t kMaxHosts = 254;

}  // namespace

Network::Network(Timeline& timeline, NetworkOptions options) : timeline_(timeline), options_(options) {}

Network::~Network() = default;

std::size_t Network::add_host(std::string name) {
  SKERRY_CHECK(hosts_.size() < kMaxHosts, "too many hosts: the simulated network is out of addresses");
  SKERRY_CHECK(std::ranges::find(hosts_, name, &Node::name) == hosts_.end(), "duplicate simulated host name");
  hosts_.push_back({.name = std::move(name)});
  return hosts_.size() - 1;
}

net::Address Network::address_of(std::size_t host, std::uint16_t port) const {
  return *net::Address::from_ip(fmt::format("10.0.0.{}", host + 1), port);
}

std::size_t Network::host_at(const net::Address& address, std::size_t from) const {
  if (address.is_loopback()) return from;
  const std::string ip = address.ip();
  std::size_t host = 0;
  while (host < hosts_.size() && address_of(host, 0).ip() != ip) ++host;
  return host;
}

void Network::add_connection(const std::shared_ptr<Connection>& connection) {
  // Prune expired entries once they may be half of the total, which amortizes the cost.
  if (connections_.size() >= cleared_at_) {
    std::erase_if(connections_, [](const std::weak_ptr<Connection>& each) { return each.expired(); });
    cleared_at_ = std::max<std::size_t>(64, 2 * connections_.size());
  }
  connections_.push_back(connection);
}

std::vector<std::shared_ptr<Connection>> Network::connections() const {
  std::vector<std::shared_ptr<Connection>> live;
  for (const std::weak_ptr<Connection>& each : connections_) {
    if (auto connection = each.lock()) live.push_back(std::move(connection));
  }
  return live;
}

void Network::cut(const Host& from, const Host& to) { cuts_.insert({from.index(), to.index()}); }

void Network::isolate(const Host& host) {
  for (std::size_t other = 0; other < hosts_.size(); ++other) {
    if (other == host.index()) continue;
    cuts_.insert({host.index(), other});
    cuts_.insert({other, host.index()});
  }
}

void Network::heal() {
  cuts_.clear();
  for (const std::shared_ptr<Connection>& connection : connections()) connection->release();
}

void Network::break_connections(const Host& host) {
  for (const std::shared_ptr<Connection>& connection : connections()) {
    if (connection->open_ends_at(host.index()) > 0) connection->break_off();
  }
}

std::size_t Network::open_streams(const Host& host) const { return open_streams(host.index()); }

std::size_t Network::open_streams(std::size_t host) const {
  std::size_t count = 0;
  for (const std::shared_ptr<Connection>& connection : connections()) count += connection->open_ends_at(host);
  return count;
}

void Network::host_ended(std::size_t host, bool told) {
  hosts_[host].up = nullptr;
  for (const std::shared_ptr<Connection>& connection : connections()) connection->host_ended(host, told);
}

std::chrono::milliseconds Network::random_delay() const {
  const auto range = std::max<std::int64_t>(0, (options_.max_delay - options_.min_delay).count());
  return options_.min_delay + std::chrono::milliseconds(random_below(static_cast<std::uint64_t>(range) + 1));
}

bool Network::happens(double chance) const {
  constexpr std::uint64_t kParts = 1'000'000;
  return chance > 0 && static_cast<double>(random_below(kParts)) < chance * static_cast<double>(kParts);
}

}  // namespace skerry::sim
