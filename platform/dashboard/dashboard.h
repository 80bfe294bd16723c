// SPDX-License-Identifier: Apache-2.0
//
// Dashboard serves the web UI of `skerry dev` and its API. It lists the registered services and proxies Jaeger's query
// API and the event lineage API. It reaches the rest of the platform only over the network, so it also works with a
// real etcd and a real Jaeger, and it starts and keeps running while they are down.
//
//   std::unique_ptr<Dashboard> dashboard =
//       co_await Dashboard::make({.page_directory = find_page("/usr/bin/skerry"),
//                                 .read_registry = read_etcd(etcd),
//                                 .trace_query = "http://127.0.0.1:16686"});
//   net::Address address = co_await dashboard->listen(co_await net::Address::from_ip("127.0.0.1", 8000));
//   co_await shutdown.wait();
//   co_await dashboard->stop(5s);
//
// Routes (GET and HEAD):
//   /api/registry/services                     the registered instances (api/registry_view.h)
//   /api/services, /api/services/{service}/operations, /api/operations, /api/traces, /api/traces/{id},
//   /api/dependencies, /api/lineage/{id}       proxied to the trace query server
//   any path outside /api                      the web UI
//
// The dashboard does not trace its own requests, which would fill the trace store with the UI's queries.
#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
#include <string>

#include "platform/dashboard/etcd_registry.h"
#include "skerry/async/task.h"
#include "skerry/base/result.h"
#include "skerry/http/client.h"
#include "skerry/http/message.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"

namespace skerry::platform::dashboard {

class HealthBoard;
class Page;
class TraceProxy;

/// Timeout for reading the registry.
inline constexpr std::chrono::seconds kRegistryTimeout{5};

struct DashboardOptions {
  /// The output of `npm run build` in web/ (see find_page.h). The directory does not have to exist.
  std::filesystem::path page_directory;
  /// Required. See read_etcd() in etcd_registry.h.
  ReadRegistry read_registry;
  /// The URL of a server that implements Jaeger's query API.
  std::string trace_query;
  /// Whether to probe each instance's /ready endpoint.
  bool ask_health = true;
};

class Dashboard {
 public:
  /// Creates a dashboard. Fails with INVALID_ARGUMENT if `trace_query` is not a URL or `read_registry` is empty.
  static Result<std::unique_ptr<Dashboard>> make(DashboardOptions options);
  /// Precondition: stop() has completed, listen() was never called, or the runtime has ended.
  ~Dashboard();
  Dashboard(const Dashboard&) = delete;
  Dashboard& operator=(const Dashboard&) = delete;

  /// Listens on `address` and returns the bound address, with port 0 replaced by the assigned port. Fails with
  /// FAILED_PRECONDITION if the port is in use. May be called for several addresses.
  Task<net::Address> listen(net::Address address);
  /// Waits up to `limit` for requests in flight, then stops the background health probes.
  Task<> stop(std::chrono::nanoseconds limit);

 private:
  Dashboard(DashboardOptions options, http::Uri trace_query);
  void add_routes();
  Task<http::Response> registry_services();

  const DashboardOptions options_;
  http::Client client_;
  const std::unique_ptr<Page> page_;
  const std::unique_ptr<TraceProxy> traces_;
  const std::unique_ptr<HealthBoard> health_;
  http::Routes routes_;
  http::Server server_;
};

}  // namespace skerry::platform::dashboard
