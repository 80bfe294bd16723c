// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/servers/server_commands.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "cmd/skerry/project/project_file.h"
#include "cmd/skerry/servers/drain_timeout.h"
#include "cmd/skerry/servers/gateway_events.h"
#include "cmd/skerry/servers/registry_access.h"
#include "cmd/skerry/servers/server_process.h"

#include "platform/etcd/database_restore.h"
#include "platform/etcd/server.h"
#include "platform/gateway/admin.h"
#include "platform/gateway/listener_flags.h"
#include "platform/gateway/live_gateway.h"
#include "platform/gateway/settings.h"
#include "platform/kafka/server.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/discovery/directory.h"
#include "skerry/etcd/connect.h"
#include "skerry/kafka/properties.h"
#include "skerry/net/internal/certificate_watch.h"
#include "skerry/otlp/exporter.h"
#include "skerry/otlp/internal/settings.h"
#include "skerry/process/internal/identity.h"
#include "skerry/process/internal/option_parsing.h"
#include "skerry/process/options.h"
#include "skerry/telemetry/log.h"

namespace skerry::cmd {
namespace {

constexpr std::chrono::milliseconds kUsersFileInterval{500};

ServerProcessOptions server_process_options(std::string name, const ServerCommand& command) {
  return {.name = std::move(name),
          .admin = command.admin,
          .drain_delay = command.drain_delay,
          .log_format = command.log_format};
}

// Blocks.
Result<platform::kafka::SaslOptions> read_sasl_options(const KafkaCommand& command) {
  platform::kafka::SaslOptions sasl{.required = command.sasl || !command.users_file.empty(),
                                    .super_users = command.super_users};
  if (!sasl.required && !sasl.super_users.empty())
    return fail(Error::invalid_argument("--super-user has no effect without logins; add --users FILE or --sasl"));
  if (command.users_file.empty()) return sasl;
  const auto invalid = [&](const std::string& problem) {
    return fail(Error::invalid_argument("--users {}: {}; the file needs one NAME=PASSWORD per line", command.users_file,
                                        problem));
  };
  const Result<std::string> text = disk::PosixDisk().read(command.users_file, 0, kafka::kMaxPropertiesFileBytes + 1);
  if (!text) return invalid(text.error().message());
  if (text->size() > kafka::kMaxPropertiesFileBytes)
    return invalid(fmt::format("larger than {} bytes", kafka::kMaxPropertiesFileBytes));
  Result<kafka::Properties> passwords = kafka::parse_properties(*text);
  if (!passwords) return invalid(passwords.error().message());
  sasl.passwords = *std::move(passwords);
  return sasl;
}

// A change counts once two readings agree, so that a file that is being written locks nobody out.
Task<> follow_users_file(const KafkaCommand* command, platform::kafka::Server* server, kafka::Properties applied) {
  kafka::Properties previous = applied;
  const std::function<Task<>()> look([&]() -> Task<> {
    const platform::kafka::SaslOptions read = co_await blocking([&] { return read_sasl_options(*command); });
    if (std::exchange(previous, read.passwords) != read.passwords || read.passwords == applied) co_return;
    co_await server->set_passwords(read.passwords);
    applied = read.passwords;
    log::info("reloaded the users", {{"file", command->users_file}});
  });
  for (std::string reported;;) {
    co_await sleep(kUsersFileInterval);
    const Result<> looked = co_await look().result();
    const std::string problem = looked ? std::string() : looked.error().message();
    if (std::exchange(reported, problem) == problem || looked) continue;
    log::error("cannot reload the users; keeping the previous ones", {{"error", problem}});
  }
}

}  // namespace

int run_etcd(const EtcdCommand& command) {
  return run_server(server_process_options("etcd", command), [&](ServerProcess& process) -> Task<> {
    platform::etcd::ServerOptions options{.data_directory = command.data.string()};
    options.listen = co_await address_of(command.listen);
    options.tls = co_await make_tls_server(command.tls);
    options.engine.token_time_to_live = std::chrono::seconds(command.auth_token_ttl_seconds);
    options.engine.bcrypt_cost = command.bcrypt_cost;
    options.engine.quota_bytes = command.quota_bytes;
    options.engine.max_txn_operations = command.max_txn_operations;
    options.engine.max_request_bytes = command.max_request_bytes;
    options.metrics = &process.telemetry().metrics();
    const std::string_view scheme = command.tls.cert.empty() ? "http" : "https";
    for (const std::string& url : command.advertise) {
      options.advertise.push_back(url.contains("://") ? url : fmt::format("{}://{}", scheme, url));
    }
    std::unique_ptr<platform::etcd::Server> server = co_await platform::etcd::Server::open(std::move(options));
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return server->run(); });
      process.announce("registry " + server->url());
      co_await process.stop_requested();
      co_await server->stop(kServerGrace);
    });
  });
}

int restore_etcd(const ServerCommand& command, const std::string& file) {
  disk::PosixDisk disk;
  const auto restore = [&]() -> Result<platform::etcd::RestoredDatabase> {
    const Result<std::uint64_t> size = disk.size(file);
    if (!size) return fail(size.error());
    const Result<std::string> bytes = disk.read(file, 0, *size);
    if (!bytes) return fail(bytes.error());
    return platform::etcd::restore_database(disk, command.data.string(), *bytes);
  };
  const Result<platform::etcd::RestoredDatabase> restored = restore();
  if (!restored) {
    print_to(stderr, "skerry etcd restore: {}\n", restored.error().message());
    return 1;
  }
  print_to(stdout, "restored {} into {}: revision {}, {} keys, {} leases\n", file, command.data.string(),
           restored->revision, restored->keys, restored->leases);
  return 0;
}

int run_kafka(const KafkaCommand& command) {
  return run_server(server_process_options("kafka", command), [&](ServerProcess& process) -> Task<> {
    platform::kafka::ServerOptions options{.data_directory = command.data.string()};
    options.listen = co_await address_of(command.listen);
    options.tls = co_await make_tls_server(command.tls);
    if (!command.advertise.empty()) options.advertise = co_await net::HostPort::parse(command.advertise);
    options.auto_create_topics = command.auto_create_topics;
    options.default_partitions = command.default_partitions;
    options.log.defaults.retention = std::chrono::milliseconds(command.retention_ms);
    options.log.defaults.retention_bytes = command.retention_bytes;
    if (!command.flush) options.log.durability = platform::kafka::log::Durability::kPageCache;
    options.log.maintenance_interval = std::chrono::milliseconds(command.maintenance_interval_ms);
    options.sasl = co_await blocking([&] { return read_sasl_options(command); });
    const kafka::Properties passwords = options.sasl.passwords;
    options.groups.initial_rebalance_delay = std::chrono::milliseconds(command.group_initial_delay_ms);
    options.metrics = &process.telemetry().metrics();
    std::unique_ptr<platform::kafka::Server> server = co_await platform::kafka::Server::open(std::move(options));
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return server->run(); });
      const std::string_view durability = command.flush ? "" : ", page cache only: a power failure loses records";
      process.announce(fmt::format("broker {}{}", server->url(), durability));
      if (command.users_file.empty()) {
        co_await process.stop_requested();
      } else {
        co_await race(process.stop_requested(), follow_users_file(&command, server.get(), passwords));
      }
      co_await server->stop(kServerGrace);
    });
  });
}

namespace {

// How long the gateway waits for the registry to answer or refuse before it announces itself anyway.
constexpr std::chrono::seconds kFirstContactTimeout{5};

// The gateway's view of the registry. Belongs to one worker.
class GatewayRegistry {
 public:
  GatewayRegistry(std::shared_ptr<discovery::Registry> registry, const GatewayCommand& command,
                  std::shared_ptr<net::TlsClient> upstream_tls)
      : url_(command.registry.empty() ? command.etcd : command.registry),
        option_(command.registry.empty() ? "--etcd" : "--registry"),
        upstream_tls_(std::move(upstream_tls)),
        log_outages_(log_registry_outages(url_)),
        directory_(std::make_shared<discovery::Directory>(
            std::move(registry),
            discovery::DirectoryOptions{
                .on_connection = [this](const Result<>& state) { on_connection(state); },
                .on_warning = [](const std::string& why) { log::warning("registry entry ignored", {{"reason", why}}); },
                .keep_lost = discovery::kKeepLost,
                .cache_file = command.registry_cache,
                .cache_source = url_,
                .only_requested = true})) {}

  const std::shared_ptr<discovery::Directory>& directory() const { return directory_; }
  // True from the first listing on. During a later outage the last known instances are used.
  const Live<bool>& listed() const { return listed_; }
  // Waits until the registry has been listed or found unreachable.
  Task<> first_contact() { co_await contacted_.wait(); }

  // Follows the registry until cancelled or refused.
  Task<> run() {
    const Result<> ended = co_await with_scope([this](Scope& scope) -> Task<> {
                             scope.go([this] { return directory_->run(); });
                             co_await directory_->ready();
                             listed_.set(true);
                             contacted_.set();
                             co_await check_health_beside(directory_, upstream_tls_);
                           }).result();
    if (ended) co_return;
    co_await Error::failed_precondition(
        "cannot read the registry {}: {}; check {}, the credentials and their permissions", url_,
        ended.error().message(), option_);
  }

 private:
  void on_connection(const Result<>& state) {
    log_outages_(state);
    if (!state) contacted_.set();
  }

  const std::string url_;
  const std::string option_;
  const std::shared_ptr<net::TlsClient> upstream_tls_;
  const std::function<void(const Result<>&)> log_outages_;
  const std::shared_ptr<discovery::Directory> directory_;
  const Live<bool> listed_{false};
  Event contacted_;
};

using platform::gateway::AdministeredGateway;
using platform::gateway::LiveGateway;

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
Result<> apply_tls_flags(const TlsFiles& flags, platform::gateway::LiveGatewayOptions& options) {
  const boost::json::value* section =
      options.section.is_object() ? options.section.get_object().if_contains("tls") : nullptr;
  if (section != nullptr && section->is_object() && flags.cert.empty() == flags.key.empty()) {
    options.base.settings.set(platform::gateway::ListenerFlags{{flags.cert, flags.key}, flags.client_ca});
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
  platform::gateway::LiveGatewayOptions options{.file = command.project_file, .section = std::move(project.gateway)};
  if (command.registry.empty()) command.registry = project.platform.registry.value_or("");
  options.zone = command.zone;
  if (!command.registry_cache.empty()) options.copy_file = command.registry_cache + ".gateway";
  options.copy_source = command.etcd;
  if (!command.kafka.empty() && command.kafka != "none") {
    const kafka::ConnectionOptions broker{command.kafka, "gateway", co_await kafka::load_properties()};
    options.base.settings.set(make_event_sink(Live(broker)));
  }
  options.base.upstream_tls = co_await upstream_tls_of(command, project);
  if (command.etcd != "none" || !command.registry.empty()) {
    const std::shared_ptr<net::TlsClient> tls = co_await make_etcd_tls_client(command.etcd_tls, command.tls);
    if (command.etcd != "none") {
      options.base.registry =
          co_await etcd::connect({.endpoints = {command.etcd}, .tls = tls, .user = command.etcd_user});
    }
    if (command.registry != "none") {
      const std::shared_ptr<discovery::Registry> registry = co_await open_instance_registry(
          command.registry, {.etcd = options.base.registry, .etcd_tls = tls, .etcd_user = command.etcd_user});
      loaded.registry = std::make_unique<GatewayRegistry>(registry, command, options.base.upstream_tls);
    }
  }
  options.directory = loaded.registry ? loaded.registry->directory() : std::make_shared<discovery::Directory>(nullptr);
  co_await apply_tls_flags(command.tls, options);
  Result<std::shared_ptr<LiveGateway>> live = LiveGateway::make(std::move(options));
  if (!live) co_return std::move(live).error().annotate(command.project_file);
  loaded.live = *std::move(live);
  // The gateway is ready only when it knows the instances of these services.
  for (const platform::gateway::Route& route : loaded.live->routes()) {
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
  platform::gateway::Gateway& gateway = loaded.live->gateway();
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

}  // namespace

int run_gateway(const GatewayCommand& command) {
  const Result<otlp::Settings> settings = otlp::read_settings(command.otlp, process_variable);
  ServerProcessOptions options = server_process_options("gateway", command);
  if (settings) {
    options.telemetry_name = settings->service_name;
    options.sampling_rule = settings->sampling;
  }
  const AdministeredGateway admin{std::weak_ptr<LiveGateway>()};
  options.add_admin_routes = [&](http::Routes& routes) { platform::gateway::add_admin_routes(routes, admin); };
  return run_server(std::move(options), [&](ServerProcess& process) -> Task<> {
    if (!settings) co_await Error::invalid_argument("{}", settings.error().message());
    ProjectFile project = co_await read_project_file(command.project_file, ProjectUse::kGateway);
    for (const std::string& warning : project.warnings) log::warning(warning, {{"file", command.project_file}});
    const std::unique_ptr<otlp::Exporter> exporter = otlp::start_export(process.telemetry(), *settings);
    Result<> ended = co_await serve_gateway(command, process, std::move(project), admin).result();
    if (exporter != nullptr) co_await exporter->stop(kServerGrace);
    co_await std::move(ended);
  });
}

int check_gateway(const GatewayCommand& command) {
  telemetry::Telemetry telemetry({.service = "gateway"});
  Runtime runtime({.workers = 1});
  const Result<> checked = runtime.run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry);
    ProjectFile project = co_await read_project_file(command.project_file, ProjectUse::kGateway);
    for (const std::string& warning : project.warnings) print_to(stderr, "warning: {}\n", warning);
    const LoadedGateway loaded = co_await load_gateway(command, std::move(project));
    print_certificate_warnings();
    const std::size_t routes = loaded.live->routes().size();
    print_to(stdout, "{} is valid: {} route{}\n", command.project_file, routes, routes == 1 ? "" : "s");
  });
  if (!checked) print_to(stderr, "skerry gateway: {}\n", checked.error().message());
  return checked ? 0 : 2;
}

int print_gateway_reference() {
  print_to(stdout, "{}", platform::gateway::settings_reference());
  return 0;
}

}  // namespace skerry::cmd
