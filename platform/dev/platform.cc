// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/platform.h"

#include "platform/dashboard/directory_registry.h"
#include "platform/dashboard/etcd_registry.h"
#include "platform/gateway/admin.h"
#include "platform/gateway/key_folder.h"
#include "platform/hosting/drain_timeout.h"
#include "platform/hosting/gateway_events.h"
#include "platform/hosting/port_access.h"
#include "platform/hosting/registry_access.h"
#include "platform/hosting/server_process.h"
#include "platform/hosting/service_login.h"
#include "platform/operations/operation_groups.h"
#include "platform/supervisor/activator.h"
#include "platform/supervisor/supervised_instance.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/auth/internal/port_guard.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/base/ids.h"
#include "skerry/base/version.h"
#include "skerry/config/internal/centre_url.h"
#include "skerry/config/internal/spring_bus.h"
#include "skerry/discovery/policy_balancer.h"
#include "skerry/etcd/connect.h"
#include "skerry/http/middleware.h"
#include "skerry/net/internal/certificate_watch.h"
#include "skerry/net/internal/host_network.h"
#include "skerry/net/internal/port_in_use.h"
#include "skerry/otlp/connect.h"
#include "skerry/otlp/internal/settings.h"
#include "skerry/process/internal/shared_host.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

constexpr auto kStopGrace = 5s;
constexpr auto kExportGrace = 2s;

net::Address loopback(std::uint16_t port) { return *net::Address::from_ip("127.0.0.1", port); }
std::string url_of(const net::Address& address) { return "http://" + address.to_string(); }

net::Address as_seen_locally(const net::Address& listening) {
  if (listening.ip() == "0.0.0.0") return loopback(listening.port());
  return listening.ip() == "::" ? *net::Address::from_ip("::1", listening.port()) : listening;
}

Error cannot_start(std::string_view what, const Error& error) {
  const bool taken = !error.detail(net::kPortInUseDetail).empty();
  const std::string_view hint = taken ? ", or pick free ports with --ports auto" : "";
  return Error::make(error.code(), "the {} cannot start: {}{}", what, error.message(), hint);
}

// Where the gateway's spans and everybody's output go. Headers and certificates for an external collector come from the
// shell, as they do for the services.
Result<otlp::Settings> export_settings(const std::string& external, const std::string& embedded,
                                       const std::string& token) {
  const auto variable = [&](const std::string& name) -> std::optional<std::string> {
    if (name == "OTEL_LOGS_EXPORTER") return "otlp";
    if (name == "OTEL_EXPORTER_OTLP_HEADERS" && external.empty() && !token.empty()) return otlp_login(token);
    const bool applies = !external.empty() && name.starts_with("OTEL_EXPORTER_OTLP_") && !name.ends_with("_ENDPOINT");
    return applies ? process_variable(name) : std::nullopt;
  };
  Result<otlp::Settings> settings = otlp::read_settings(external.empty() ? embedded : external, variable);
  if (!settings) return fail(std::move(settings).error().annotate("platform.otlp"));
  if (!settings->traces || !settings->logs) return fail(Error::invalid_argument("platform.otlp: expected a URL"));
  return settings;
}

// The error names the server that failed.
template <class T>
Task<T> naming(std::string what, Task<T> task) {
  Result<T> result = co_await std::move(task).result();
  if (!result) co_await cannot_start(what, std::move(result).error());
  if constexpr (!std::is_void_v<T>) co_return *std::move(result);
}

// The instances of a `skerry dev` that was killed died with it, but their entries last until their leases expire, and
// their ports may go to other services before that. A live instance would register again.
Task<> remove_entries_of_killed_instances(std::shared_ptr<skerry::etcd::Client> registry) {
  const skerry::etcd::RangeResult entries =
      co_await registry->list(skerry::etcd::KeyRange::prefix(discovery::namespace_prefix()));
  for (const skerry::etcd::KeyValue& entry : entries.key_values) {
    const Result<discovery::Instance> found = discovery::parse_instance(entry.key, entry.value);
    if (!found || entry.lease == 0) continue;
    if (is_supervised_id(found->service, found->id) || found->metadata.contains(kActivatorMetadata)) {
      co_await registry->remove(entry.key);
    }
  }
}

}  // namespace

Platform::Platform(PlatformOptions options) : options_(std::move(options)) {}
Platform::~Platform() = default;

Task<std::unique_ptr<Platform>> Platform::start(PlatformOptions options) {
  std::unique_ptr<Platform> platform(new Platform(std::move(options)));
  Result<> opened = co_await platform->open().result();
  if (!opened) {
    co_await platform->stop();
    co_await std::move(opened);
  }
  co_return std::move(platform);
}

Task<> Platform::choose_tokens() {
  query_token_ = co_await token_in_variable(kQueryTokenVariable);
  if (!options_.requires_token) co_return;
  admin_token_ = co_await token_in_variable(kAdminTokenVariable);
  const PortToken shared = co_await port_token(kDashboardTokenVariable, true, options_.data / "dashboard");
  if (query_token_.empty()) query_token_ = shared.token;
  if (admin_token_.empty()) admin_token_ = shared.token;
}

Task<net::Address> Platform::public_address(std::string given, std::uint16_t port) const {
  if (!given.empty()) co_return co_await address_of(std::move(given));
  co_return options_.host_address.empty() ? loopback(port) : *net::Address::from_ip(options_.host_address, port);
}

net::Address Platform::reachable(const net::Address& listening) const {
  const net::Address local = as_seen_locally(listening);
  if (options_.host_address.empty() || local.ip() == listening.ip()) return local;
  return *net::Address::from_ip(options_.host_address, listening.port());
}

Task<http::Response> Platform::admit_to_admin(http::Request request, http::Next next) const {
  const bool is_exposed = !options_.host_address.empty() || !options_.admin_listen.empty();
  // A load balancer asks under any name.
  if (!is_exposed || request.path() != "/ready")
    co_await auth::internal::PortGuard("", options_.allowed_hosts).check_site(request);
  const bool is_change = request.method != "GET" && request.method != "HEAD";
  if (options_.hosts != nullptr && request.path().starts_with(hosts::kPeerPrefix)) {
    co_await auth::internal::PortGuard(options_.service_token).check_token(request);
    co_return co_await peer_routes_.handle(std::move(request));
  }
  if (is_change || (is_exposed && internal::is_remote_inspection(request)))
    co_await auth::internal::PortGuard(admin_token_).check_token(request);
  co_return co_await next(std::move(request));
}

void Platform::connect_broker() {
  broker_.set({.brokers = endpoints_.kafka, .client_id = "gateway", .properties = options_.kafka_properties});
}

Task<> Platform::open() {
  net::watch_other_hosts(options_.host_address);
  co_await choose_tokens();
  co_await naming("registry", open_registry());
  if (options_.stands_in_for) {
    endpoints_ = *options_.stands_in_for;
    co_await naming("gateway", open_gateway());
    connect_broker();
    co_return;
  }
  co_await naming("trace collector", open_collector());
  co_await naming("gateway", open_gateway());
  co_await naming("event broker", open_broker());
  connect_broker();
  co_await naming("admin listener", open_admin());
  co_await naming("dashboard", open_dashboard());
}

Task<> Platform::open_registry() {
  if (options_.etcd) {
    endpoints_.etcd = *options_.etcd;
  } else {
    etcd_ = co_await platform::etcd::Server::open({.data_directory = options_.data / "etcd",
                                                   .listen = loopback(options_.ports.etcd),
                                                   .name = "skerry",
                                                   .engine = {},
                                                   .login = options_.registry_login});
    endpoints_.etcd = etcd_->url();
    if (!options_.registry_login.empty()) endpoints_.etcd_needs_login = true;
  }
  const std::shared_ptr<net::TlsClient> tls = co_await make_etcd_tls_client(options_.etcd_tls);
  const std::string user =
      options_.registry_login.empty() ? process_variable("SKERRY_ETCD_USER").value_or("") : options_.registry_login;
  skerry::etcd::ConnectOptions connection{.endpoints = {endpoints_.etcd}, .tls = tls, .user = user};
  registry_ = co_await skerry::etcd::connect(std::move(connection));
  endpoints_.config = options_.config;
  endpoints_.registry = options_.registry;
  const std::shared_ptr<discovery::Registry> instances = co_await open_instance_registry(
      options_.registry.value_or(""), {.etcd = registry_, .etcd_tls = tls, .etcd_user = user});
  discovery::DirectoryOptions following{.keep_lost = discovery::kKeepLost};
  if (options_.registry) following.on_connection = log_registry_outages(*options_.registry);
  directory_ = std::make_shared<discovery::Directory>(instances, std::move(following));
  if (instances->is_read_only()) supervised_ = std::make_shared<discovery::Directory>(registry_);
}

Task<> Platform::open_broker() {
  if (options_.kafka) {
    endpoints_.kafka = *options_.kafka;
    co_return;
  }
  telemetry::TelemetryOptions own{.service = "broker", .tracing = false};
  own.log.sink = terminal_sink(options_.terminal, "broker");
  options_.own_telemetry->broker = std::make_unique<telemetry::Telemetry>(std::move(own));
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->broker);
  platform::kafka::ServerOptions options{.data_directory = options_.data / "kafka",
                                         .listen = loopback(options_.ports.kafka)};
  options.set_limits(options_.broker.limits);
  if (!options_.broker_password.empty()) {
    options.sasl = {
        .required = true, .passwords = {{kServiceUser, options_.broker_password}}, .super_users = {kServiceUser}};
    endpoints_.kafka_needs_login = true;
  }
  // In development, do not wait for more consumer group members.
  options.groups.initial_rebalance_delay = 0ms;
  options.groups.max_pending_member_wait = 250ms;
  options.metrics = &options_.own_telemetry->gateway->metrics();
  if (options_.unshared_broker != nullptr)
    options.refuse_topic = std::bind_front(&hosts::UnsharedBroker::refuse, options_.unshared_broker);
  kafka_ = co_await platform::kafka::Server::open(std::move(options));
  if (options_.unshared_broker != nullptr && kafka_->has_topics()) {
    co_await Error::failed_precondition("--host-address: {}, and move this broker's topics there with skerry migrate",
                                        skerry::internal::kUnsharedBrokerReason);
  }
  endpoints_.kafka = kafka_->url();
}

Task<> Platform::open_collector() {
  telemetry::TelemetryOptions own{.service = "collector", .tracing = false};
  own.log.sink = terminal_sink(options_.terminal, "collector");
  options_.own_telemetry->collector = std::make_unique<telemetry::Telemetry>(std::move(own));
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->collector);
  // An external collector on this machine probably has the standard ports.
  const PlatformPorts ports = options_.otlp.empty() ? options_.ports : PlatformPorts::free();
  collector::CollectorOptions options{.data = options_.data / "traces",
                                      .otlp_grpc = loopback(ports.otlp_grpc),
                                      .otlp_http = loopback(ports.otlp_http),
                                      .query = loopback(ports.trace_query),
                                      .settings = options_.telemetry,
                                      .registry = registry_,
                                      .directory = directory_};
  options.query_token = query_token_;
  options.otlp_token = options_.service_token;
  options.allowed_hosts = co_await allowed_hosts_of(options_.allowed_hosts, "");
  if (hosts::Hosts* others = options_.hosts.get()) {
    options.on_export = [others](collector::ExportCopy copy) { others->copy(std::move(copy)); };
    options.sends_alerts = [others] { return others->sends_alerts(); };
  }
  collector_ = co_await collector::Collector::open(std::move(options));
  const collector::CollectorEndpoints listening = co_await collector_->listen();
  endpoints_.otlp_grpc = listening.otlp_grpc.to_string();
  endpoints_.otlp_http = url_of(listening.otlp_http);
  endpoints_.trace_query = url_of(listening.query);
  if (!options_.otlp.empty()) endpoints_.exports_elsewhere = true;
}

Task<> Platform::open_gateway() {
  gateway_instance_.service = "gateway";
  gateway_instance_.id = "gateway-" + random_id().substr(0, 6);
  gateway_instance_.version = kVersion;
  telemetry::TelemetryOptions options{.service = "gateway", .instance = gateway_instance_.id};
  options.log.sink = terminal_sink(options_.terminal, "gateway", gateway_instance_.id);
  const otlp::Settings inherited = co_await otlp::read_settings("none", process_variable);
  options_.own_telemetry->gateway =
      std::make_unique<telemetry::Telemetry>(inherited.limits.applied_to(std::move(options)));
  telemetry::AttachTelemetry attached(*options_.own_telemetry->gateway);
  const otlp::Settings exported = co_await export_settings(options_.otlp, endpoints_.otlp_grpc, options_.service_token);
  output_exporter_ =
      std::make_unique<OutputExporter>(options_.terminal->output(), otlp::make_transport(*exported.logs));
  exporter_ =
      std::make_unique<otlp::Exporter>(*options_.own_telemetry->gateway, otlp::make_transport(*exported.traces));
  exporter_->start();
  gateway::GatewayOptions base;
  base.registry = registry_;
  base.upstream_tls = options_.service_tls;
  base.settings = options_.gateway_settings;
  base.settings.set(make_event_sink(broker_));
  if (!options_.data.empty()) base.settings.set(gateway::KeyFolder{options_.data / "gateway.keys"});
  // The event broker opens after the gateway.
  const auto bus = [this] {
    return config::internal::BusOptions{"", process_variable("SKERRY_AMQP").value_or(options_.dashboard.amqp),
                                        endpoints_.kafka, options_.kafka_properties};
  };
  gateway_instance_.zone = options_.zone;
  gateway_ = co_await gateway::LiveGateway::make({.file = options_.project_file,
                                                  .section = options_.gateway,
                                                  .base = base,
                                                  .directory = directory_,
                                                  .zone = options_.zone,
                                                  .centre = options_.config.value_or(""),
                                                  .bus = bus,
                                                  .waits_for_offer = true});
  gateway_address_ = co_await public_address(options_.listen, options_.ports.gateway);
  if (!options_.is_successor) co_await open_gateway_port();
  const net::Address address = reachable(gateway_address_);
  gateway_instance_.address = address.to_string();
  endpoints_.gateway = (gateway_->gateway().uses_tls() ? "https://" : "http://") + address.to_string();
}

Task<> Platform::open_gateway_port() {
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->gateway);
  gateway_address_ = co_await gateway_->gateway().listen(gateway_address_);
}

Task<> Platform::wait_until_informed() {
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->gateway);
  co_await gateway_->wait_until_informed();
}

Task<> Platform::open_dashboard() {
  dashboard::DashboardOptions options = options_.dashboard;
  options.page_directory = options_.page;
  options.read_registry = options_.registry ? dashboard::read_directory(directory_) : dashboard::read_etcd(registry_);
  options.trace_query = endpoints_.trace_query;
  if (!config::internal::is_other_centre(options_.config.value_or(""))) options.etcd = registry_;
  options.service_tls = options_.service_tls;
  options.kafka = endpoints_.kafka;
  options.gateway = endpoints_.gateway;
  options.gateway_admin = endpoints_.admin;
  options.data = options_.data / "dashboard";
  options.query_token = query_token_;
  options.watches_problems = options_.telemetry.alerts.problems.enabled;
  options.allowed_hosts = co_await allowed_hosts_of(options_.allowed_hosts, options_.dashboard_listen);
  net::Address address = loopback(options_.ports.dashboard);
  if (!options_.dashboard_listen.empty()) address = co_await address_of(options_.dashboard_listen);
  const bool is_exposed = options_.requires_token || !address.is_loopback() || !options_.allowed_hosts.empty();
  const PortToken access = co_await port_token(kDashboardTokenVariable, is_exposed, options.data);
  options.token = access.token;
  add_operation_groups(options, options_.groups_scaled_to_zero, admin_token_, options_.service_token,
                       [this] { return kafka_ == nullptr || kafka_->has_topics(); });
  dashboard_ = co_await dashboard::Dashboard::make(std::move(options));
  endpoints_.dashboard = url_of(as_seen_locally(co_await dashboard_->listen(address)));
  if (!access.token.empty()) options_.terminal->say("the dashboard asks for the token in " + access.source);
}

Task<> Platform::open_admin() {
  readiness_.add("started").set(true);
  metrics_ = telemetry::add_runtime_metrics(options_.own_telemetry->gateway->metrics(), Runtime::current());
  add_health_routes(admin_routes_, *options_.own_telemetry->gateway, readiness_);
  add_debug_routes(admin_routes_);
  gateway::add_admin_routes(admin_routes_, gateway::AdministeredGateway(gateway_));
  if (options_.hosts != nullptr) {
    options_.hosts->serve_peers(peer_routes_, *collector_);
    readiness_.add("connected", options_.hosts->is_connected());
  }
  const auto admit = [this](http::Request request, http::Next next) {
    return admit_to_admin(std::move(request), next);
  };
  admin_server_ = std::make_unique<http::Server>(http::wrap(admit, admin_routes_.handler()));
  const net::Address wanted = co_await public_address(options_.admin_listen, options_.ports.admin);
  const net::Address address = reachable(co_await admin_server_->listen(wanted));
  if (options_.hosts != nullptr && address.ip() != net::Address::from_ip(options_.host_address, 0)->ip())
    co_await Error::invalid_argument("the other hosts call it at {}; use that in --admin", options_.host_address);
  gateway_instance_.admin_address = address.to_string();
  endpoints_.admin = url_of(address);
}

Task<> Platform::register_gateway() {
  gateway_instance_.started_at = discovery::utc_now();
  co_await directory().registry()->keep_registered(Live(gateway_instance_), {});
}

Task<> Platform::follow_registry() {
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->gateway);
  // In an external registry, they may belong to another `skerry dev`.
  if (etcd_ != nullptr && !options_.is_successor) {
    (void)co_await remove_entries_of_killed_instances(registry_).result();
  }
  co_await with_scope([this](Scope& scope) -> Task<> {
    if (supervised_ != nullptr) scope.go([this] { return supervised_->run(); });
    if (!options_.stands_in_for) scope.go([this] { return check_health_beside(directory_, options_.service_tls); });
    if (options_.hosts != nullptr)
      scope.go([this] { return check_health_beside(directory_, options_.service_tls, options_.zone); });
    scope.go(net::internal::watch_certificates);
    co_await directory_->run();
  });
}

Task<> Platform::follow_gateway_configuration() {
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->gateway);
  co_await gateway_->run();
}

Task<> Platform::run_broker() {
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->broker);
  co_await kafka_->run();
}

Task<> Platform::deliver_events() {
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->gateway);
  const Mutex::Guard running = co_await triggers_running_.lock();
  events::internal::TriggerOptions options = gateway_triggers(options_.gateway_settings, directory_);
  options.wake = [this, first = options.wake](const std::string& service) {
    const auto latest = wake_.get();
    return *latest ? (*latest)(service) : first(service);
  };
  if (!options_.zone.empty()) options.client.balancer = std::make_shared<discovery::PolicyBalancer>(options_.zone);
  options.triggers = options_.triggers;
  options.client.tls = options_.service_tls;
  options.kafka = *broker_.get();
  co_await race(events::internal::run_triggers(std::move(options)), triggers_stopping_.wait());
}

Task<> Platform::run() {
  co_await with_scope([this](Scope& servers) -> Task<> {
    if (etcd_ != nullptr) servers.go([this] { return etcd_->run(); });
    servers.go([this] { return output_exporter_->run(); });
    if (kafka_ != nullptr) servers.go([this] { return run_broker(); });
    if (!options_.stands_in_for) servers.go([this] { return deliver_events(); });
    Result<> followed = co_await with_scope([this](Scope& followers) -> Task<> {
                          followers.go([this] { return follow_registry(); });
                          if (!options_.stands_in_for) followers.go([this] { return register_gateway(); });
                          followers.go([this] { return follow_gateway_configuration(); });
                          co_await stopping_.wait();
                          followers.cancel();
                        }).result();
    if (!stopping_.is_set()) co_await std::move(followed);
  });
}

Task<> Platform::set_supervised(gateway::SupervisedServices services) {
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->gateway);
  gateway::Sections sections;
  sections.set(services);
  wake_.set(gateway_triggers(sections, directory_).wake);
  co_await gateway_->set_supervised(std::make_shared<gateway::SupervisedServices>(std::move(services)));
}

Task<std::string> Platform::offer_to_gateway(boost::json::value section, std::function<bool()> commit) {
  telemetry::Telemetry& of_caller = telemetry::current();
  const telemetry::AttachTelemetry attached(*options_.own_telemetry->gateway);
  co_return co_await gateway_->offer(std::move(section), [&] {
    const telemetry::AttachTelemetry restored(of_caller);
    return commit();
  });
}

Result<> Platform::check_gateway_documents() const {
  for (const gateway::MechanismState& one : gateway_->states()) {
    if (one.kind == "configuration" && one.state == "refused")
      return fail(Error::failed_precondition("the gateway has refused its configuration: {}", one.reason));
    // The stand-in and the new version would both try to open a new port.
    if (one.kind == "configuration" && one.state == "restart_needed" && one.reason.contains("listeners"))
      return fail(Error::failed_precondition("gateway.listeners has changed, which needs a restart"));
  }
  return {};
}

std::chrono::milliseconds Platform::drain_timeout() const {
  return drain_timeout_for(gateway_->gateway().route_summaries());
}

Task<> Platform::stop_gateway(std::chrono::nanoseconds limit) {
  readiness_.stop();
  triggers_stopping_.set();
  if (dashboard_ != nullptr) co_await dashboard_->stop_watching();
  if (gateway_ != nullptr) co_await gateway_->gateway().stop(limit);
  const Mutex::Guard triggers_ended = co_await triggers_running_.lock();
}

Task<> Platform::hand_over_gateway(std::chrono::nanoseconds limit) {
  gateway_->gateway().expect_successor();
  return stop_gateway(limit);
}

Task<> Platform::stop() {
  stopping_.set();
  co_await stop_gateway(kStopGrace);
  if (dashboard_ != nullptr) co_await dashboard_->stop(kStopGrace);
  // The last spans go to the collector, so it stops after their exporter.
  if (exporter_ != nullptr) co_await exporter_->stop(kExportGrace);
  if (output_exporter_ != nullptr) co_await output_exporter_->stop(kExportGrace);
  if (collector_ != nullptr) co_await collector_->stop(kStopGrace);
  if (admin_server_ != nullptr) co_await admin_server_->stop(kStopGrace);
  if (kafka_ != nullptr) co_await kafka_->stop(kStopGrace);
  if (etcd_ != nullptr) co_await etcd_->stop(kStopGrace);
}

}  // namespace skerry::platform
