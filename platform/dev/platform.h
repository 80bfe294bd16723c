// SPDX-License-Identifier: Apache-2.0
//
// Platform runs all servers in one process: registry, event broker, trace collector, dashboard, gateway, and one admin
// listener. The servers talk to each other only through their ports, as separate processes would.
//
//   std::unique_ptr<Platform> platform = co_await Platform::start(std::move(options));
//   scope.go([&]() -> Task<> { co_await platform->run(); });
//   // ...
//   co_await platform->stop_gateway(10s);          // then stop the services
//   co_await platform->stop();
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/collector/collector.h"
#include "platform/dashboard/dashboard.h"
#include "platform/etcd/server.h"
#include "platform/gateway/live_gateway.h"
#include "platform/gateway/request_gate.h"
#include "platform/hosting/endpoints_file.h"
#include "platform/hosting/platform_ports.h"
#include "platform/hosts/hosts.h"
#include "platform/hosts/unshared_broker.h"
#include "platform/kafka/server.h"
#include "platform/project/project_file.h"
#include "platform/terminal/output_exporter.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/sync.h"
#include "skerry/discovery/directory.h"
#include "skerry/discovery/instance.h"
#include "skerry/discovery/registrar.h"
#include "skerry/otlp/exporter.h"
#include "skerry/process/admin_routes.h"
#include "skerry/process/tls_files.h"
#include "skerry/telemetry/runtime_metrics.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {

/// Must outlive Runtime::run(): the background task of a client that was dropped can log after the platform is gone.
struct PlatformTelemetry {
  // The gateway is the only part of the platform on the request path, so it has separate telemetry.
  std::unique_ptr<telemetry::Telemetry> gateway, collector, broker;
};

struct PlatformOptions {
  /// Each server gets its own subdirectory.
  std::filesystem::path data;
  PlatformPorts ports = {};
  /// URL of an external registry. If unset, an embedded one is started.
  std::optional<std::string> etcd;
  /// host:port of an external event broker. If unset, an embedded one is started.
  std::optional<std::string> kafka;
  /// The file that the gateway follows, and its `gateway` section.
  std::string project_file;
  boost::json::value gateway;
  /// The dashboard's page; need not exist.
  std::filesystem::path page;
  std::shared_ptr<Terminal> terminal;
  /// For a registry elsewhere.
  EtcdTlsFiles etcd_tls = {};
  collector::TelemetrySettings telemetry = {};
  /// URL of an external OTLP collector, or empty. The embedded one then takes free ports, and still scrapes.
  std::string otlp = {};
  /// URL of the registry of instances. If unset, they register in etcd.
  std::optional<std::string> registry = {};
  /// The URL of the services' configuration centre.
  std::optional<std::string> config = {};
  /// For calls to services. Null without mutual TLS.
  std::shared_ptr<net::TlsClient> service_tls = nullptr;
  /// What the platform does not know itself, such as further API groups. It fills in the addresses and directories.
  dashboard::DashboardOptions dashboard = {};
  /// "host:port", instead of `ports.dashboard` on loopback. May be empty.
  std::string dashboard_listen = {};
  /// Host names by which the dashboard, the query port and the admin listener are reached.
  std::vector<std::string> allowed_hosts = {};
  /// Gateway settings that do not come from the file.
  gateway::Sections gateway_settings = {};
  std::vector<events::internal::Trigger> triggers = {};
  /// For triggers and for routes that publish.
  std::map<std::string, std::string> kafka_properties = {};
  /// Consumer groups for which the dashboard expects no member.
  std::set<std::string> groups_scaled_to_zero = {};
  BrokerEntry broker = {};
  /// Required. The platform fills it.
  PlatformTelemetry* own_telemetry = nullptr;
  /// "host:port", instead of `ports.gateway` on loopback. May be empty.
  std::string listen = {};
  /// The dashboard asks for its token on loopback too, and so do the query port and, for changes, the admin listener,
  /// unless they have their own.
  bool requires_token = false;
  /// The instances of the previous version of skerry are still running, and another process serves the gateway's port
  /// until open_gateway_port().
  bool is_successor = false;
  /// If set, only the gateway runs, and uses these servers.
  std::optional<Endpoints> stands_in_for = {};
  /// For the OTLP ports and the services' admin listeners. Each of these three is empty if its ports are open.
  std::string service_token = {};
  /// What the embedded servers ask for.
  std::string registry_login = {};
  std::string broker_password = {};
  /// For one of several hosts: its address, its zone, and its link to the others, which a stand-in lacks.
  std::string host_address = {};
  std::string zone = {};
  std::shared_ptr<hosts::Hosts> hosts = nullptr;
  /// Set on such a host without `kafka`.
  std::shared_ptr<hosts::UnsharedBroker> unshared_broker = nullptr;
  /// "host:port", instead of `ports.admin` on loopback or at `host_address`. May be empty.
  std::string admin_listen = {};
};

/// Belongs to the worker that started it.
class Platform {
 public:
  /// Starts all servers. On failure, stops those already started; the error names the server and suggests a fix.
  static Task<std::unique_ptr<Platform>> start(PlatformOptions options);
  ~Platform();
  Platform(const Platform&) = delete;
  Platform& operator=(const Platform&) = delete;

  const Endpoints& endpoints() const { return endpoints_; }
  /// Empty if the query port needs none.
  const std::string& query_token() const { return query_token_; }
  /// Where the supervised instances register: the registry, or etcd if the registry is read-only.
  discovery::Directory& directory() { return supervised_ ? *supervised_ : *directory_; }
  /// See collector::Collector::record().
  Task<> record(std::vector<collector::InstancePage> pages) { return collector_->record(std::move(pages)); }
  /// See collector::Collector::set_services().
  void monitor(std::vector<collector::MonitoredService> services) { collector_->set_services(std::move(services)); }
  bool has_read_only_registry() const { return supervised_ != nullptr; }
  std::string registry_url() const { return endpoints_.registry.value_or(endpoints_.etcd); }
  const std::vector<gateway::Route>& gateway_routes() const { return gateway_->routes(); }
  /// Fails if the gateway has refused the latest version of a document, which a new gateway would have to start from.
  Result<> check_gateway_documents() const;
  /// How long the gateway's routes need to finish their requests.
  std::chrono::milliseconds drain_timeout() const;
  /// As it is bound.
  const net::Address& gateway_address() const { return gateway_address_; }
  const std::vector<std::uint16_t>& gateway_ports() const { return gateway_->gateway().ports(); }
  /// What /ready of the admin listener reports.
  Readiness& readiness() { return readiness_; }
  const std::shared_ptr<skerry::etcd::Client>& etcd_client() const { return registry_; }
  /// The URL of the registry.
  const std::string& etcd() const { return endpoints_.etcd; }

  /// Runs the registry, the registry watch and the gateway's registration until stop(). Fails if any of them fails.
  Task<> run();
  /// Replaces that section of `gateway_settings`, for routes and triggers.
  Task<> set_supervised(gateway::SupervisedServices services);
  /// See LiveGateway::offer().
  Task<std::string> offer_to_gateway(boost::json::value section, std::function<bool()> commit);
  /// Stops the triggers, stops accepting external requests and drains those in flight for at most `limit`.
  Task<> stop_gateway(std::chrono::nanoseconds limit);
  /// The same while another process accepts from the gateway's sockets.
  Task<> hand_over_gateway(std::chrono::nanoseconds limit);
  /// For a successor, while run() runs: waits until the gateway can route every request; and begins to accept them.
  Task<> wait_until_informed();
  Task<> open_gateway_port();
  /// Stops everything else, the registry last.
  Task<> stop();

 private:
  explicit Platform(PlatformOptions options);
  Task<> open();
  Task<> choose_tokens();
  /// `given`, or else that port at the address where the services are called.
  Task<net::Address> public_address(std::string given, std::uint16_t port) const;
  /// Replaces a wildcard.
  net::Address reachable(const net::Address& listening) const;
  Task<http::Response> admit_to_admin(http::Request request, http::Next next) const;
  Task<> open_registry();
  Task<> open_broker();
  void connect_broker();
  Task<> open_collector();
  Task<> open_gateway();
  Task<> open_dashboard();
  Task<> open_admin();
  Task<> register_gateway();
  Task<> follow_registry();
  Task<> follow_gateway_configuration();
  Task<> deliver_events();
  Task<> run_broker();

  const PlatformOptions options_;
  Endpoints endpoints_;
  /// Empty if the port needs none.
  std::string query_token_;
  std::string admin_token_;
  /// Null until set_supervised().
  const Live<events::internal::WakeService> wake_{events::internal::WakeService()};
  net::Address gateway_address_;
  discovery::Instance gateway_instance_;
  Readiness readiness_;
  http::Routes admin_routes_;
  /// For other hosts, which have the service token but not that of the admin listener.
  http::Routes peer_routes_;
  std::shared_ptr<skerry::etcd::Client> registry_;
  std::shared_ptr<discovery::Directory> directory_;
  std::shared_ptr<discovery::Directory> supervised_;  // null unless the registry is read-only

  std::unique_ptr<platform::etcd::Server> etcd_;
  std::unique_ptr<platform::kafka::Server> kafka_;
  std::unique_ptr<collector::Collector> collector_;
  std::unique_ptr<otlp::Exporter> exporter_;
  std::unique_ptr<OutputExporter> output_exporter_;
  std::shared_ptr<gateway::LiveGateway> gateway_;
  std::unique_ptr<dashboard::Dashboard> dashboard_;
  std::unique_ptr<http::Server> admin_server_;
  std::vector<telemetry::MetricCallback> metrics_;
  /// Has no brokers until the broker is open.
  const Live<skerry::kafka::ConnectionOptions> broker_{skerry::kafka::ConnectionOptions{.brokers = ""}};
  Event triggers_stopping_;
  Mutex triggers_running_;
  Event stopping_;
};

}  // namespace skerry::platform
