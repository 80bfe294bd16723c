// SPDX-License-Identifier: Apache-2.0
//
// Collector is the server behind `skerry collector`. It receives OTLP traces over gRPC (port 4317) and HTTP (4318),
// stores them on disk within quotas, and serves Jaeger's query API (16686). The collector does not trace its own
// requests, because every export would then produce more spans to export.
//
//   std::unique_ptr<Collector> collector = co_await Collector::open({.data = "/var/lib/skerry/traces"});
//   CollectorEndpoints endpoints = co_await collector->listen();
//   co_await shutdown.wait();
//   co_await collector->stop(5s);
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "platform/collector/instance_page.h"
#include "platform/collector/limits.h"
#include "platform/collector/telemetry_settings.h"
#include "skerry/async/task.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"
#include "skerry/net/address.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::discovery {
class Directory;
}
namespace skerry::etcd {
class Client;
}

namespace skerry::platform::collector {

class BackgroundTasks;
class OtlpReceiver;
class QueryApi;
class TraceStore;

/// An OTLP export, as one collector passes it to another.
struct ExportCopy {
  /// Such as "/v1/traces".
  std::string path;
  std::string body;
  bool is_json = false;
};

struct CollectorOptions {
  /// TLS settings for all three ports. Null means plaintext.
  std::shared_ptr<net::TlsServer> tls = nullptr;
  /// The data directory, which is created if necessary. It holds the trace store, and the other stores in
  /// subdirectories.
  std::filesystem::path data;
  net::Address otlp_grpc = *net::Address::from_ip("127.0.0.1", 4317);
  net::Address otlp_http = *net::Address::from_ip("127.0.0.1", 4318);
  net::Address query = *net::Address::from_ip("127.0.0.1", 16686);
  TraceStoreOptions store = {};
  OtlpReceiverOptions receiver = {};
  TelemetrySettings settings = {};
  /// The registry and its instances, or null. The caller runs the directory.
  std::shared_ptr<skerry::etcd::Client> registry = nullptr;
  std::shared_ptr<discovery::Directory> directory = nullptr;
  /// The token that clients of the query port must present. If empty, that port listens only on loopback.
  std::string query_token = {};
  /// Host names by which the query port is reached, besides IP addresses and localhost.
  std::vector<std::string> allowed_hosts = {};
  /// The token that senders must present at the OTLP ports. May be empty.
  std::string otlp_token = {};
  /// For one of several collectors with the same data; both may be null, and are called on any thread. The first gets
  /// each export that was stored. While the second returns false, receivers hear only the end of what they know.
  std::function<void(ExportCopy)> on_export = nullptr;
  std::function<bool()> sends_alerts = nullptr;
};

/// The bound addresses: those in the options, with port 0 replaced by the port that the system assigned.
struct CollectorEndpoints {
  net::Address otlp_grpc;
  net::Address otlp_http;
  net::Address query;
};

class Collector {
 public:
  /// Opens the stores on the blocking pool. Fails with FAILED_PRECONDITION if another process has the store open,
  /// or with the I/O error.
  static Task<std::unique_ptr<Collector>> open(CollectorOptions options);
  Collector(std::unique_ptr<TraceStore> store, CollectorOptions options);
  /// Precondition: stop() has completed, or listen() was never called.
  ~Collector();
  Collector(const Collector&) = delete;
  Collector& operator=(const Collector&) = delete;

  /// Listens on the three addresses; both OTLP ports accept gRPC and HTTP. Fails with FAILED_PRECONDITION if a port is
  /// in use. Call stop() even then, to close the listeners that are already open.
  Task<CollectorEndpoints> listen();
  /// Stops the OTLP server, the query server, and then the background tasks. Each server waits up to `limit` for its
  /// requests in flight.
  Task<> stop(std::chrono::nanoseconds limit);

  /// Stores the pages, and ends the series of the previous call that they lack.
  Task<> record(std::vector<InstancePage> pages);

  /// Makes the generated rules follow a changed project. Thread-safe.
  void set_services(std::vector<MonitoredService> services);

  /// Stores what another collector has passed to its `on_export`.
  Task<> store_copy(ExportCopy copy);
  /// Grows with each change of the silences. Thread-safe.
  std::uint64_t silences_revision() const;
  /// All silences as JSON. Of each silence in such a text, merge_silences() keeps the later version.
  std::string silences() const;
  Task<> merge_silences(std::string text);
  /// What the receivers have been told, and a number that grows when that changes. A collector that adopts the text
  /// sends the ends of those alerts. Thread-safe.
  std::string notified() const;
  std::uint64_t notified_revision() const;
  Result<> adopt_notified(std::string_view text);
  /// Whether the latest message to some receiver has failed. Thread-safe.
  bool fails_to_notify() const;

  /// The trace store, for this module's tests. Valid for the collector's lifetime.
  const TraceStore& store() const { return *store_; }

 private:
  struct Parts;
  Task<> open_parts();
  Task<> open_instance_parts();
  Task<> open_alerts();
  void register_metrics(telemetry::Metrics& metrics);
  void register_disk_metrics(telemetry::Metrics& metrics);

  const CollectorOptions options_;
  const std::unique_ptr<TraceStore> store_;
  const std::unique_ptr<OtlpReceiver> receiver_;
  const std::unique_ptr<const QueryApi> query_api_;
  const std::unique_ptr<BackgroundTasks> background_;
  const std::unique_ptr<Parts> parts_;
  http::Routes query_routes_;
  http::Server otlp_server_;
  http::Server query_server_;
  std::vector<telemetry::MetricCallback> metrics_;
};

}  // namespace skerry::platform::collector
