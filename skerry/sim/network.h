// SPDX-License-Identifier: Apache-2.0
//
// The network of a simulation: what goes between two hosts takes a random time, in order on each connection, and gets
// lost where a test says so. Each host has one IPv4 address, 10.0.0.1 and so on, and its name resolves to it.
//
//   simulation.network().cut(server, client);     // what the server sends does not arrive
//   simulation.network().heal();                  // now it does, late
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "skerry/net/address.h"
#include "skerry/sim/internal/timeline.h"

namespace skerry::sim {

class Connection;
class Host;
class HostNetwork;

struct NetworkOptions {
  /// How long what is sent is under way: each time a random number of milliseconds from the one to the other.
  std::chrono::milliseconds min_delay{0};
  std::chrono::milliseconds max_delay{3};
  /// The chance, from 0 to 1, that a piece of data does not arrive and its connection breaks: both ends are told.
  double break_chance = 0;
  /// What one end of a connection may send before the other has read it.
  std::size_t buffer_bytes = 64 * 1024;
};

class Network {
 public:
  Network(Timeline& timeline, NetworkOptions options);
  ~Network();
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  /// May be changed at any time; holds for what is sent from then on.
  NetworkOptions& options() { return options_; }

  /// From now on nothing arrives that `from` sends to `to`; it waits for heal(). The senders learn nothing.
  void cut(const Host& from, const Host& to);
  /// Cuts the host off from all others, both ways.
  void isolate(const Host& host);
  /// Ends all cuts: what was held up arrives.
  void heal();
  /// Breaks the connections that the host has now: both ends are told.
  void break_connections(const Host& host);
  /// Streams that the host's tasks have open, and those that wait to be accepted. For tests that nothing leaks.
  std::size_t open_streams(const Host& host) const;

 private:
  friend class Connection;
  friend class Host;
  friend class HostNetwork;
  struct Node {
    std::string name;
    /// Null while the host is down.
    HostNetwork* up = nullptr;
  };

  std::size_t add_host(std::string name);
  net::Address address_of(std::size_t host, std::uint16_t port) const;
  /// The host that has the address, seen from `from`; hosts_.size() for one that nobody has.
  std::size_t host_at(const net::Address& address, std::size_t from) const;
  bool is_cut(std::size_t from, std::size_t to) const { return cuts_.contains({from, to}); }
  /// The host's process has ended. `told`: its peers see their connections break; else they hear nothing.
  void host_ended(std::size_t host, bool told);
  std::chrono::milliseconds random_delay() const;
  bool happens(double chance) const;
  void add_connection(const std::shared_ptr<Connection>& connection);
  std::vector<std::shared_ptr<Connection>> connections() const;

  Timeline& timeline_;
  NetworkOptions options_;
  std::vector<Node> hosts_;
  std::set<std::pair<std::size_t, std::size_t>> cuts_;
  /// In the order in which they were opened; those that are gone are cleared away when there are `cleared_at_`.
  std::vector<std::weak_ptr<Connection>> connections_;
  std::size_t cleared_at_ = 0;
};

}  // namespace skerry::sim
