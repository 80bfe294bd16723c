// SPDX-License-Identifier: Apache-2.0
//
// The embedded etcd server. One port serves the etcd v3 API and grpc.health.v1.Health over gRPC, the same API as JSON
// under /v3/, and /health, /version and /metrics. Only one process at a time can use a data directory.
//
//   auto server = co_await etcd::Server::open({.data_directory = ".skerry/etcd", .listen = address});
//   co_await with_scope([&](Scope& scope) -> Task<> {
//     scope.go([&] { return server->run(); });
//     fmt::print("{}\n", server->url());
//     co_await stop_requested.wait();
//     co_await server->stop(10s);  // makes run() return
//   });
//
// Authentication and encryption are off by default, so any client that reaches the port has full access. Listen on the
// loopback interface unless you enable them.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "platform/etcd/engine_options.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/grpc/health.h"
#include "skerry/grpc/server.h"
#include "skerry/http/server.h"
#include "skerry/net/address.h"
#include "skerry/net/tls.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::etcd {

class Engine;
class EngineMetrics;
class JsonGateway;

struct ServerOptions {
  /// Created if it does not exist.
  std::string data_directory;
  /// With port 0, the system chooses a free port; see Server::address().
  net::Address listen;
  /// The name that `etcdctl member list` shows.
  std::string name = "default";
  /// Null disables TLS.
  std::shared_ptr<net::TlsServer> tls = nullptr;
  EngineOptions engine = {};
  /// The client URLs in the member list, which clients such as Patroni go on to use. The default is the listening
  /// address, with the machine's name in place of a wildcard address.
  std::vector<std::string> advertise = {};
  /// The registry behind /metrics; it must outlive the server. Pass that of the telemetry that is attached to the
  /// opening task to include the gRPC metrics. If null, the server has a registry of its own.
  telemetry::Metrics* metrics = nullptr;
  /// "NAME:PASSWORD", or empty. While authentication with stored users is disabled, clients must log in with this, and
  /// may then do everything. It is not stored, so it reaches neither a snapshot nor the next start.
  std::string login = {};
};

class Server {
 public:
  /// Locks the data directory, recovers the stored state and starts listening. Reads are served from then on; writes
  /// wait for run(). Fails with FAILED_PRECONDITION if another process holds the directory or the port is in use, with
  /// DATA_LOSS if the stored data is damaged, and with INVALID_ARGUMENT for an invalid option.
  static Task<std::unique_ptr<Server>> open(ServerOptions options);
  /// Precondition: stop() has completed, or the runtime has ended.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Commits writes and does background work until stop() completes or the task is cancelled. Call it once. The
  /// server must outlive the task.
  Task<> run();

  /// Shuts down gracefully: stops accepting connections, ends watches and other streams with UNAVAILABLE "server
  /// stopped", waits up to `limit` for calls in flight, cancels the remaining ones, and then makes run() return.
  Task<> stop(std::chrono::nanoseconds limit);

  /// The address that the server listens on, with the actual port.
  const net::Address& address() const { return address_; }
  /// The client URL, such as "http://127.0.0.1:2379", or "https://..." with TLS.
  std::string url() const;
  /// The store behind the API, for this module's tests. Valid as long as the server.
  Engine& engine() { return *engine_; }

 private:
  Server(disk::DirectoryLock lock, ServerOptions options);
  void serve_over_grpc();
  std::vector<std::string> client_urls() const;
  http::Handler handler();
  Task<http::Response> handle_grpc(http::Request request);
  Task<http::Response> handle_page(http::Request request);

  disk::DirectoryLock lock_;  // declared first, so that it is released last
  const ServerOptions options_;
  disk::PosixDisk disk_;
  net::Address address_;
  telemetry::Metrics own_metrics_;
  telemetry::Metrics& metrics_;
  const telemetry::Counter received_bytes_;
  const telemetry::Counter sent_bytes_;
  std::unique_ptr<Engine> engine_;
  std::unique_ptr<EngineMetrics> engine_metrics_;
  std::shared_ptr<grpc::HealthStatuses> health_statuses_ = std::make_shared<grpc::HealthStatuses>();
  grpc::Server grpc_;
  std::unique_ptr<JsonGateway> json_gateway_;
  std::unique_ptr<http::Server> http_;
  skerry::Event stopped_;
};

}  // namespace skerry::platform::etcd
