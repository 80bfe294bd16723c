// SPDX-License-Identifier: Apache-2.0
//
// Acceptor accepts connections on one port, on every worker, and serves each connection in its own task on the
// accepting worker.
//
//   Acceptor acceptor([&](std::unique_ptr<net::Stream> stream, Event& draining) { return serve(...); }, 100);
//   net::Address address = co_await acceptor.listen(address);
//   ...
//   co_await acceptor.stop(10s);
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/net/address.h"
#include "skerry/net/stream.h"
#include "skerry/net/tls.h"

namespace skerry::platform::kafka {

class Acceptor {
 public:
  /// Serves one connection; called on every worker. The event, which outlives the task, is set when the connection
  /// should close after its in-flight requests. A failure affects only this connection.
  using Serve = std::function<Task<>(std::unique_ptr<net::Stream>, Event& draining)>;

  /// `max_connections` counts across all workers. `tls` null: no encryption.
  Acceptor(Serve serve, std::size_t max_connections, std::shared_ptr<net::TlsServer> tls = nullptr);
  /// Precondition: stopped, or never listened, or the runtime has ended.
  ~Acceptor();
  Acceptor(const Acceptor&) = delete;
  Acceptor& operator=(const Acceptor&) = delete;

  /// Listens on every worker and returns the bound address, with the assigned port for port 0. FAILED_PRECONDITION if
  /// the port is in use. Call only once.
  Task<net::Address> listen(net::Address address);

  /// Stops accepting, sets the draining event, and cancels the remaining connections after `limit`. Returns once all
  /// connections are closed.
  Task<> stop(std::chrono::nanoseconds limit);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace skerry::platform::kafka
