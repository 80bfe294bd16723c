// SPDX-License-Identifier: Apache-2.0
#include "platform/standalone/standalone_collector.h"

#include <fmt/format.h>

#include <utility>

#include "platform/collector/collector.h"
#include "platform/hosting/port_access.h"
#include "platform/hosting/registry_access.h"
#include "platform/hosting/server_process.h"
#include "platform/project/project_file.h"
#include "skerry/async/race.h"
#include "skerry/discovery/directory.h"
#include "skerry/etcd/connect.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform {
namespace {

using collector::CollectorOptions;

// Uses no network: the registry client connects with its first call.
Task<CollectorOptions> collector_options(CollectorCommand command) {
  ProjectFile project;
  if (command.project_file.empty()) {
    project.telemetry = co_await collector::read_telemetry_settings(nullptr, {});
  } else {
    project = co_await read_project_file(command.project_file, ProjectUse::kCollector);
  }
  for (const std::string& warning : project.warnings) log::warning(warning, {{"file", command.project_file}});
  CollectorOptions options{.tls = co_await make_tls_server(command.tls), .data = command.data};
  options.otlp_grpc = co_await address_of(command.listen);
  options.otlp_http = co_await address_of(command.listen_http);
  options.query = co_await address_of(command.listen_query);
  options.allowed_hosts = co_await allowed_hosts_of(command.allowed_hosts, command.listen_query);
  const PortToken access = co_await port_token(kQueryTokenVariable, !options.query.is_loopback(), command.data);
  options.query_token = access.token;
  if (!access.token.empty()) log::info("clients of the query port need its token", {{"found_in", access.source}});
  options.settings = std::move(project.telemetry);
  if (command.etcd.empty()) command.etcd = project.platform.etcd.value_or("none");
  if (command.registry.empty()) command.registry = project.platform.registry.value_or("");
  const std::shared_ptr<net::TlsClient> tls = co_await make_etcd_tls_client(command.etcd_tls);
  if (command.etcd != "none") {
    options.registry =
        co_await skerry::etcd::connect({.endpoints = {command.etcd}, .tls = tls, .user = command.etcd_user});
  }
  if (command.registry != "none" && (options.registry != nullptr || !command.registry.empty())) {
    const std::shared_ptr<discovery::Registry> registry = co_await open_instance_registry(
        command.registry, {.etcd = options.registry, .etcd_tls = tls, .etcd_user = command.etcd_user});
    const std::string url = command.registry.empty() ? command.etcd : command.registry;
    options.directory = std::make_shared<discovery::Directory>(
        registry, discovery::DirectoryOptions{.on_connection = log_registry_outages(url)});
  }
  co_return std::move(options);
}

// The collector keeps receiving telemetry if the registry refuses it.
Task<> follow_scraped_registry(std::shared_ptr<discovery::Directory> directory) {
  Result<> ended;
  if (directory != nullptr) ended = co_await directory->run().result();
  if (!ended) {
    log::error("cannot read the registry, so no services are scraped; check --etcd and the credentials",
               {{"error", ended.error().message()}});
  }
  co_await Event().wait();
}

Task<> serve_collector(CollectorCommand command, ServerProcess* process) {
  CollectorOptions options = co_await collector_options(command);
  const std::shared_ptr<discovery::Directory> directory = options.directory;
  auto collector = co_await collector::Collector::open(std::move(options));
  Result<collector::CollectorEndpoints> listening = co_await collector->listen().result();
  if (listening) {
    const std::string_view http = command.tls.cert.empty() ? "http" : "https";
    process->announce(fmt::format("OTLP grpc://{} and {}://{}, query {}://{}", listening->otlp_grpc.to_string(), http,
                                  listening->otlp_http.to_string(), http, listening->query.to_string()));
    co_await race(follow_scraped_registry(directory), process->stop_requested());
  }
  co_await collector->stop(kServerGrace);
  co_await std::move(listening);
}

}  // namespace

int run_collector(const CollectorCommand& command) {
  return run_server(server_process_options("collector", command),
                    [&](ServerProcess& process) { return serve_collector(command, &process); });
}

}  // namespace skerry::platform
