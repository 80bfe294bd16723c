// SPDX-License-Identifier: Apache-2.0
//
// The simulated network. Data between two hosts arrives after a random delay, in order within each connection, and is
// lost only when the test asks for it. Each host has one IPv4 address (10.0.0.1 and so on), to which its name resolves.
//
//   simulation.network().cut(server, client);     // data from the server is held back
//   simulation.network().heal();                  // now it arrives, late
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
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
  /// The range from which the latency of each transmission is drawn, in whole milliseconds.
  std::chrono::milliseconds min_delay{0};
  std::chrono::milliseconds max_delay{3};
  /// The probability, from 0 to 1, that a piece of data is lost and its connection breaks. Both ends are notified.
  double break_chance = 0;
  /// How many bytes one end of a connection can send before the other end has to read.
  std::size_t buffer_bytes = 64 * 1024;
};

class Network {
 public:
  Network(Timeline& timeline, NetworkOptions options);
  ~Network();
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  /// May be changed at any time. Changes apply to data sent afterwards.
  NetworkOptions& options() { return options_; }

  /// Holds back everything that `from` sends to `to` until heal(). The sender is not notified.
  void cut(const Host& from, const Host& to);
  /// Cuts the host off from all others, in both directions.
  void isolate(const Host& host);
  /// Removes all cuts and delivers the data that was held back.
  void heal();
  /// Breaks the host's current connections. Both ends are notified.
  void break_connections(const Host& host);
  /// Counts the host's open streams, including those waiting to be accepted. Useful for leak tests.
  std::size_t open_streams(const Host& host) const;

 private:
  friend class Connection;
  friend class Controls;
  friend class Host;
  friend class HostNetwork;
  struct Node {
    std::string name;
    /// Null while the host is down.
    HostNetwork* up = nullptr;
    /// The name of the outside server for which the host stands in, or empty.
    std::string outside_name = {};
    std::optional<std::size_t> max_streams = {};
  };

  std::size_t add_host(std::string name);
  net::Address address_of(std::size_t host, std::uint16_t port) const;
  /// The index of the host with this address, as seen from `from`; hosts_.size() if there is none.
  std::size_t host_at(const net::Address& address, std::size_t from) const;
  std::size_t open_streams(std::size_t host) const;
  bool is_cut(std::size_t from, std::size_t to) const { return cuts_.contains({from, to}); }
  /// Called when the host's process has ended. Its peers see their connections break only if `told` is true.
  void host_ended(std::size_t host, bool told);
  std::chrono::milliseconds random_delay() const;
  bool happens(double chance) const;
  void add_connection(const std::shared_ptr<Connection>& connection);
  std::vector<std::shared_ptr<Connection>> connections() const;

  Timeline& timeline_;
  NetworkOptions options_;
  std::vector<Node> hosts_;
  std::set<std::pair<std::size_t, std::size_t>> cuts_;
  /// Oldest first. Expired entries are removed when the size reaches `cleared_at_`.
  std::vector<std::weak_ptr<Connection>> connections_;
  std::size_t cleared_at_ = 0;
  /// Gets each name or address that no host has.
  std::function<void(const std::string&)> on_unknown_host_;
};

}  // namespace skerry::sim
