// SPDX-License-Identifier: Apache-2.0
//
// HostNetwork implements net::connect, net::Listener and net::resolve for one simulated process, and is destroyed with
// that process.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "skerry/net/network.h"
#include "skerry/sim/internal/connection.h"

namespace skerry::sim {

class Network;
class SimulatedListener;

class HostNetwork final : public net::Network {
 public:
  /// `host` is an index into Network::hosts_.
  HostNetwork(sim::Network& network, std::size_t host);
  ~HostNetwork() override;

  Task<std::unique_ptr<net::Stream>> connect(net::Address address) override;
  Result<std::unique_ptr<net::Listener>> open_listener(const net::ListenAddress& bound) override;
  Result<net::ListenAddress> bind_listen_address(const net::Address& address) override;
  Result<std::vector<net::Address>> resolve(const net::HostPort& target) override;
  bool skips_tls(const net::Address& server) const override;

  /// Passes a new connection to one of the port's listeners; returns false if there is none.
  bool take_connection(const std::shared_ptr<Connection>& connection);

 private:
  friend class SimulatedListener;
  bool is_down() const;
  bool lacks_descriptors() const;
  std::vector<SimulatedListener*> listeners_at(const net::Address& address) const;
  std::uint16_t next_port();
  net::Address client_address(const net::Address& server);

  sim::Network& network_;
  const std::size_t host_;
  std::vector<SimulatedListener*> listeners_;
  std::uint16_t last_port_;
};

}  // namespace skerry::sim
