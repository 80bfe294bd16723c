// SPDX-License-Identifier: Apache-2.0
//
// TcpRoutes finds the route of a connection, by its listener and the host name in its TLS hello. Immutable and
// thread-safe.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "platform/gateway/load_balancing/upstream.h"
#include "platform/gateway/stage/setup.h"
#include "platform/gateway/tcp/tcp_settings.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

struct OpenConnections final : Component {
  std::atomic<std::size_t> count{0};
};

struct TcpRoute {
  TcpRouteSettings settings;
  std::shared_ptr<Upstream> upstream;
  std::size_t max_attempts;
  /// Survives reloads.
  std::shared_ptr<OpenConnections> open;
};

class TcpRoutes {
 public:
  /// Fails with INVALID_ARGUMENT if a route does not suit its listener, or clashes with another.
  static Result<std::shared_ptr<const TcpRoutes>> of(Setup& setup);

  /// Whether the listener's choice depends on the hello.
  bool has_hosts(std::string_view listener) const;
  /// `host` is in lower case, and empty if the client names none. Null if no TCP route takes the connection.
  std::shared_ptr<const TcpRoute> find(std::string_view listener, std::string_view host) const;

 private:
  /// The key of "*.db.example" is ".db.example", and that of all others is empty. Null keeps a host for HTTP.
  using Hosts = std::map<std::string, std::shared_ptr<const TcpRoute>, std::less<>>;
  Result<> add(const std::shared_ptr<const TcpRoute>& route);

  std::map<std::string, Hosts, std::less<>> listeners_;
};

}  // namespace skerry::platform::gateway
