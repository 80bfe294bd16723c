// SPDX-License-Identifier: Apache-2.0
//
// TcpServer holds the connections of the TCP routes: those from its own listeners, and those that an HTTPS listener
// hands over (pass_through.h). Thread-safe, except that listen() and stop() belong to one worker.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "platform/gateway/tcp/relay.h"
#include "skerry/async/channel.h"
#include "skerry/async/internal/gate.h"
#include "skerry/async/sync.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/http/server.h"
#include "skerry/net/listener.h"

namespace skerry::platform::gateway {

class TcpServer : public std::enable_shared_from_this<TcpServer> {
 public:
  using CurrentRoutes = std::function<std::shared_ptr<const TcpRoutes>()>;

  /// Of `options`, it uses the listeners, and their limit of connections, header timeout and PROXY peers.
  TcpServer(CurrentRoutes routes, const GatewayOptions& options, telemetry::Metrics& metrics);

  std::shared_ptr<const TcpRoutes> routes() const { return routes_(); }
  Task<net::Address> listen(std::string listener, net::Address address);
  /// Serves the client that `arrival` returns, in a task on this worker.
  void adopt(std::string listener, Task<TcpClient> arrival, std::shared_ptr<const TcpRoute> route);
  /// Stops accepting, and resets the connections that are still open after `limit`.
  Task<> stop(std::chrono::nanoseconds limit);

 private:
  /// Every task holds one.
  struct Running {
    std::shared_ptr<TcpServer> server;
    skerry::internal::Gate::Pass pass;
  };

  static Task<> accept_on_worker(Running self, std::string listener, net::ListenAddress bound,
                                 Channel<Result<>> opened);
  Task<> accept_all(Running self, net::Listener* socket, std::string listener);
  void start(Running self, std::string listener, Task<TcpClient> arrival, std::shared_ptr<const TcpRoute> route);
  Task<> serve(std::string listener, Task<TcpClient> arrival, std::shared_ptr<const TcpRoute> route);
  Task<std::shared_ptr<const TcpRoute>> choose_route(TcpClient* client, std::string listener);
  Task<> pass_on(TcpClient* client, const TcpRoute* route);
  void count(std::string_view route, std::string_view outcome, std::string_view problem = {});

  const CurrentRoutes routes_;
  http::ServerOptions options_;
  telemetry::Metrics& metrics_;
  /// By listener. The keys never change.
  std::map<std::string, std::atomic<std::size_t>, std::less<>> open_;
  /// Failed connections are all counted, but not all logged.
  skerry::internal::Throttle warnings_{std::chrono::seconds(1)};
  Event stopping_;
  Event cutting_;
  skerry::internal::Gate tasks_;
};

}  // namespace skerry::platform::gateway
