// SPDX-License-Identifier: Apache-2.0
//
// The interface that connect(), Listener::open() and resolve() use instead of the operating system when their runtime
// belongs to a simulation (skerry/sim). Streams and listeners are already virtual, so real ones have no extra cost.
#pragma once

#include <memory>
#include <vector>

#include "skerry/net/listener.h"
#include "skerry/net/stream.h"

namespace skerry::net {

class Network {
 public:
  Network() = default;
  virtual ~Network() = default;
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  /// Returns the network of the current task's runtime; null for the real network and outside a task.
  static Network* current();

  /// These have the same contracts as their counterparts in stream.h, listener.h and address.h.
  virtual Task<std::unique_ptr<Stream>> connect(Address address) = 0;
  virtual Result<std::unique_ptr<Listener>> open_listener(const ListenAddress& bound) = 0;
  virtual Result<ListenAddress> bind_listen_address(const Address& address) = 0;
  /// Called only for host names, never for IP literals.
  virtual Result<std::vector<Address>> resolve(const HostPort& target) = 0;
  /// Whether the server stands in for one with TLS, and so gets no handshake.
  virtual bool skips_tls(const Address& server) const {
    (void)server;
    return false;
  }
};

}  // namespace skerry::net
