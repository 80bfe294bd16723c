// SPDX-License-Identifier: Apache-2.0
#include "platform/standalone/standalone_gateway.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "platform/gateway/admin.h"
#include "platform/gateway/explain.h"
#include "platform/gateway/key_folder.h"
#include "platform/gateway/listener_flags.h"
#include "platform/gateway/live_gateway.h"
#include "platform/gateway/request_gate.h"
#include "platform/gateway/settings.h"
#include "platform/hosting/drain_timeout.h"
#include "platform/hosting/gateway_events.h"
#include "platform/hosting/gateway_registry.h"
#include "platform/hosting/registry_access.h"
#include "platform/hosting/server_process.h"
#include "platform/project/project_file.h"
#include "platform/project/triggers.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/internal/spring_bus.h"
#include "skerry/discovery/directory.h"
#include "skerry/etcd/connect.h"
#include "skerry/http/uri.h"
#include "skerry/kafka/properties.h"
#include "skerry/net/internal/certificate_watch.h"
#include "skerry/otlp/exporter.h"
#include "skerry/otlp/internal/settings.h"
#include "skerry/process/internal/identity.h"
#include "skerry/process/internal/option_parsing.h"
#include "skerry/process/options.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform {
namespace {

// How long the gateway waits for the registry to answer or refuse before it announces itself anyway.
constexpr std::chrono::seconds kFirstContactTimeout{5};

using gateway::AdministeredGateway;
using gateway::LiveGateway;

struct LoadedGateway {
  // Null with --etcd none.
  std::unique_ptr<GatewayRegistry> registry;
  std::shared_ptr<LiveGateway> live;
};

Result<std::shared_ptr<net::TlsClient>> upstream_tls_of(const GatewayCommand& command, const ProjectFile& project) {
  if (const std::string directory = process_variable(internal::kIdentityVariable).value_or(""); !directory.empty()) {
    Result<internal::Identity> own = internal::load_identity(directory);
    if (!own) return fail(std::move(own));
    return own->client;
  }
  if (!project.mtls || !command.tls.ca.empty()) return make_tls_client(command.tls);
  return fail(
      Error::invalid_argument("platform.mtls: set {} to a directory with the gateway's tls.crt, tls.key and ca.crt",
                              internal::kIdentityVariable));
}

// Each flag replaces only its own keys of the file's `tls` section, so that none can end client authentication.
Result<> apply_tls_flags(const TlsFiles& flags, gateway::LiveGatewayOptions& options) {
  const boost::json::value* section =
      options.section.is_object() ? options.section.get_object().if_contains("tls") : nullptr;
  if (section != nullptr && section->is_object() && flags.cert.empty() == flags.key.empty()) {
    options.base.settings.set(gateway::ListenerFlags{{flags.cert, flags.key}, flags.client_ca});
    return {};
  }
  Result<std::shared_ptr<net::TlsServer>> server = make_tls_server(flags);
  if (!server) return fail(std::move(server));
  options.base.server.tls = *std::move(server);
  return {};
}

// Uses no network: the registry client connects with its first call.
Task<LoadedGateway> load_gateway(GatewayCommand command, ProjectFile project) {
  if (command.etcd.empty()) command.etcd = project.platform.etcd.value_or("http://127.0.0.1:2379");
  LoadedGateway loaded;
  gateway::LiveGatewayOptions options{.file = command.project_file, .section = std::move(project.gateway)};
  options.base.settings = command.settings;
  options.base.settings.set(gateway::SupervisedServices{.delivery_paths = delivery_paths_of(project.triggers)});
  if (command.registry.empty()) command.registry = project.platform.registry.value_or("");
  options.zone = command.zone;
  if (!command.registry_cache.empty()) {
    options.copy_file = command.registry_cache + ".gateway";
    options.base.settings.set(gateway::KeyFolder{command.registry_cache + ".keys"});
  }
  options.copy_source = command.etcd;
  options.centre = process_variable("SKERRY_CONFIG").value_or("");
  if (options.centre.empty()) options.centre = project.platform.config.value_or("");
  config::internal::BusOptions bus;
  bus.amqp = process_variable("SKERRY_AMQP").value_or("");
  if (!command.kafka.empty() && command.kafka != "none") {
    const auto properties = co_await skerry::kafka::load_properties();
    const skerry::kafka::ConnectionOptions broker{command.kafka, "gateway", properties};
    options.base.settings.set(make_event_sink(Live(broker)));
    bus.kafka = broker.brokers;
    bus.kafka_properties = broker.properties;
  }
  options.bus = [bus] { return bus; };
  options.base.upstream_tls = co_await upstream_tls_of(command, project);
  if (command.etcd != "none" || !command.registry.empty()) {
    const std::shared_ptr<net::TlsClient> tls = co_await make_etcd_tls_client(command.etcd_tls, command.tls);
    if (command.etcd != "none") {
      options.base.registry =
          co_await skerry::etcd::connect({.endpoints = {command.etcd}, .tls = tls, .user = command.etcd_user});
    }
    if (command.registry != "none") {
      const std::shared_ptr<discovery::Registry> registry = co_await open_instance_registry(
          command.registry, {.etcd = options.base.registry, .etcd_tls = tls, .etcd_user = command.etcd_user});
      loaded.registry = std::make_unique<GatewayRegistry>(
          registry, GatewayRegistry::Options{.url = command.registry.empty() ? command.etcd : command.registry,
                                             .flag = command.registry.empty() ? "--etcd" : "--registry",
                                             .cache_file = command.registry_cache,
                                             .upstream_tls = options.base.upstream_tls});
    }
  }
  options.directory = loaded.registry ? loaded.registry->directory() : std::make_shared<discovery::Directory>(nullptr);
  co_await apply_tls_flags(command.tls, options);
  Result<std::shared_ptr<LiveGateway>> live = LiveGateway::make(std::move(options));
  if (!live) co_return std::move(live).error().annotate(command.project_file);
  loaded.live = *std::move(live);
  // The gateway is ready only when it knows the instances of these services.
  for (const gateway::Route& route : loaded.live->routes()) {
    if (loaded.registry && !route.service.empty()) loaded.registry->directory()->addresses(route.service);
  }
  co_return std::move(loaded);
}

// A gateway that started with routes to URLs only must keep serving them if the registry refuses it later.
Task<> follow_registry_when_needed(LoadedGateway* loaded) {
  co_await loaded->live->uses_services().wait();
  const Result<> ended = co_await loaded->registry->run().result();
  if (!ended) log::error("services cannot be resolved", {{"error", ended.error().message()}});
}

Task<> serve_gateway(GatewayCommand command, ServerProcess& process, ProjectFile project, AdministeredGateway admin) {
  const Result<std::chrono::milliseconds> drain_timeout = parse_drain_delay(command.drain_timeout);
  if (!drain_timeout && !command.drain_timeout.empty()) {
    co_await Error::invalid_argument("--drain-timeout: expected a duration such as 30s, at most {}m, got '{}'",
                                     kMaxDrainDelay.count(), command.drain_timeout);
  }
  LoadedGateway loaded = co_await load_gateway(command, std::move(project));
  gateway::Gateway& gateway = loaded.live->gateway();
  admin.set(loaded.live);
  const bool needs_registry = loaded.registry && loaded.live->uses_services().is_set();
  const net::Address address = co_await gateway.listen(co_await address_of(command.listen));
  Task<> serving = with_scope([&](Scope& scope) -> Task<> {
    if (!*loaded.live->configured().get()) process.readiness().add("configuration", loaded.live->configured());
    scope.go([&] { return loaded.live->run(); });
    if (needs_registry) {
      process.readiness().add("registry", loaded.registry->listed());
      scope.go([&] { return loaded.registry->run(); });
      (void)co_await with_timeout(kFirstContactTimeout, loaded.registry->first_contact()).result();
    } else if (loaded.registry) {
      scope.go(follow_registry_when_needed, &loaded);
    }
    process.announce(fmt::format("gateway {}://{}", gateway.uses_tls() ? "https" : "http", address.to_string()));
    co_await Event().wait();
  });
  Result<> ended = co_await race(std::move(serving), process.stop_requested()).result();
  process.readiness().stop();
  const std::chrono::milliseconds limit = drain_timeout.value_or(drain_timeout_for(gateway.route_summaries()));
  log::info("stopping", {{"drain_timeout_ms", limit.count()}});
  co_await gateway.stop(limit);
  co_await std::move(ended);
}

void print_certificate_warnings() {
  // The log would repeat them.
  const telemetry::AttachTelemetry quiet(telemetry::Telemetry::none());
  for (const net::internal::CertificateStatus& status : net::internal::check_certificates()) {
    if (!status.warning.empty()) print_to(stderr, "warning: {}\n", status.warning);
  }
}

/// Neither listens nor connects. Returns the exit code.
int with_loaded_gateway(const GatewayCommand& command, const std::function<Task<>(const LiveGateway*)>& use) {
  telemetry::Telemetry telemetry({.service = "gateway"});
  Runtime runtime({.workers = 1});
  const Result<> used = runtime.run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry);
    ProjectFile project = co_await read_project_file(command.project_file, ProjectUse::kGateway);
    for (const std::string& warning : project.warnings) print_to(stderr, "warning: {}\n", warning);
    const LoadedGateway loaded = co_await load_gateway(command, std::move(project));
    co_await use(loaded.live.get());
  });
  if (!used) print_to(stderr, "skerry gateway: {}\n", used.error().message());
  return used ? 0 : 2;
}

Result<http::RequestHead> head_to_explain(const ExplainCommand& explain) {
  const std::string words = explain.words.size() == 1 ? explain.words[0] : explain.words[0] + " " + explain.words[1];
  std::string_view url = trim(words);
  const std::string method = url.contains(' ') ? upper_case(take_until(url, ' ')) : "GET";
  url = trim(url);
  // The gateway forwards a query as it is, also with characters that a URL should encode.
  const std::string_view whole = url.substr(0, url.find('#'));
  const std::string_view query = whole.substr(std::min(whole.find('?'), whole.size()));
  url = whole.substr(0, whole.size() - query.size());
  const Result<http::Uri> uri =
      http::Uri::parse(fmt::format("{}{}", url.starts_with('/') ? "http://localhost" : "", url));
  if (!uri || !http::is_valid_field_name(method) ||
      std::ranges::any_of(query, [](unsigned char c) { return c <= ' '; })) {
    return fail(Error::invalid_argument(
        "expected a request such as /api/orders or POST https://shop.example/api/orders, got '{}'", words));
  }
  http::RequestHead head{
      .method = method, .target = uri->target().append(query), .authority = uri->authority(), .scheme = uri->scheme};
  for (const std::string& header : explain.headers) {
    std::string_view value = header;
    const std::string name = lower_case(take_until(value, ':'));
    if (!header.contains(':') || !head.headers.add(name, trim(value)))
      return fail(Error::invalid_argument("--header: expected 'Name: value', got '{}'", header));
    if (name == "host") head.authority = trim(value);
  }
  head.headers.remove("host");
  return head;
}

}  // namespace

int run_gateway(const GatewayCommand& command) {
  const Result<otlp::Settings> settings = otlp::read_settings(command.otlp, process_variable);
  ServerProcessOptions options = server_process_options("gateway", command);
  options.has_exporter = true;
  if (settings) {
    options.telemetry_name = settings->service_name;
    options.sampling_rule = settings->sampling;
  }
  const AdministeredGateway admin{std::weak_ptr<LiveGateway>()};
  options.add_admin_routes = [&](http::Routes& routes) { gateway::add_admin_routes(routes, admin); };
  return run_server(std::move(options), [&](ServerProcess& process) -> Task<> {
    if (!settings) co_await Error::invalid_argument("{}", settings.error().message());
    ProjectFile project = co_await read_project_file(command.project_file, ProjectUse::kGateway);
    for (const std::string& warning : project.warnings) log::warning(warning, {{"file", command.project_file}});
    const std::unique_ptr<otlp::Exporter> exporter = otlp::start_export(process.telemetry(), *settings);
    // Like the other servers, so that the collector knows a gateway that has nothing else to say.
    if (settings->logs) log::info("starting", {{"admin", process.admin_address()}});
    Result<> ended = co_await serve_gateway(command, process, std::move(project), admin).result();
    if (exporter != nullptr) co_await exporter->stop(kServerGrace);
    co_await std::move(ended);
  });
}

int check_gateway(const GatewayCommand& command) {
  return with_loaded_gateway(command, [&](const LiveGateway* live) -> Task<> {
    print_certificate_warnings();
    const std::size_t routes = live->route_count();
    print_to(stdout, "{} is valid: {} route{}\n", command.project_file, routes, routes == 1 ? "" : "s");
    co_return;
  });
}

int explain_request(GatewayCommand command, const ExplainCommand& explain) {
  command.project_file = explain.project_file;
  return with_loaded_gateway(command, [&](const LiveGateway* live) -> Task<> {
    gateway::ExplainedRequest request{co_await head_to_explain(explain), explain.client, explain.listener,
                                      explain.lists_all_routes};
    const std::string text = co_await live->explain(std::move(request));
    print_to(stdout, "{}", text);
  });
}

int print_gateway_reference() {
  print_to(stdout, "{}", gateway::settings_reference());
  return 0;
}

}  // namespace skerry::platform
