// SPDX-License-Identifier: Apache-2.0
//
// A Chain is one loaded configuration: the route table and each route's stages (stage/features.cc has their order). A
// reload builds a new one, and a request keeps the one that it started with. A stream keeps only its own route's part.
// Thread-safe.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "platform/gateway/route_table.h"
#include "platform/gateway/stage/setup.h"
#include "platform/gateway/stage/stage.h"
#include "platform/gateway/telemetry/status_counters.h"

namespace skerry::platform::gateway {

class TcpRoutes;
class TlsHosts;

class Chain {
 public:
  /// Takes over the `previous` components whose settings are unchanged.
  static Result<std::unique_ptr<const Chain>> make(GatewayOptions options, telemetry::Metrics& metrics,
                                                   const Components& previous);

  /// Routes the request and runs its stages. Errors become responses.
  static Task<http::Response> handle(std::shared_ptr<const Chain> chain, http::Request request,
                                     std::string_view listener);

  /// Without the routes.
  const GatewayOptions& options() const { return *options_; }
  /// Null unless the `tls` section is in use.
  const std::shared_ptr<const TlsHosts>& tls() const { return tls_; }
  /// Never null.
  const std::shared_ptr<const TcpRoutes>& tcp() const { return tcp_; }
  std::span<const Route> routes() const { return table_.routes(); }
  const Components& components() const { return *components_; }

  /// Shares in what takes long to destroy, so that the holder can choose when and where that happens.
  struct Remains {
    /// May go on any thread, but only before the others.
    std::vector<std::shared_ptr<const void>> indexes;
    /// HTTP clients close their connections only on a worker.
    std::vector<std::shared_ptr<const void>> parts;
  };
  Remains remains() const;

 private:
  struct Lane {
    /// The stages refer to these two.
    std::shared_ptr<const GatewayOptions> options;
    Route route;
    std::vector<StagePtr> stages;
    mutable StatusCounters responses;
  };

  Chain(GatewayOptions options, telemetry::Metrics& metrics);
  Result<> build(Setup& setup);
  Result<> check_advertised_routes(telemetry::Metrics& metrics) const;
  Result<RouteTable::Match> match(const http::Request& request, std::string_view listener) const;

  const std::shared_ptr<GatewayOptions> options_;
  const std::shared_ptr<Components> components_ = std::make_shared<Components>();
  std::shared_ptr<const TlsHosts> tls_;
  std::shared_ptr<const TcpRoutes> tcp_;
  RouteTable table_;
  /// In the order of the table's routes.
  std::vector<std::shared_ptr<const Lane>> lanes_;
  Lane unrouted_;
  telemetry::CounterFamily requests_;
  telemetry::Gauge in_flight_;
};

}  // namespace skerry::platform::gateway
