// SPDX-License-Identifier: Apache-2.0
#include "platform/standalone/standalone_dashboard.h"

#include <utility>

#include "platform/dashboard/dashboard.h"
#include "platform/dashboard/directory_registry.h"
#include "platform/dashboard/find_page.h"
#include "platform/hosting/port_access.h"
#include "platform/hosting/registry_access.h"
#include "platform/hosting/server_process.h"
#include "platform/hosting/this_program.h"
#include "platform/operations/operation_groups.h"
#include "platform/project/project_file.h"
#include "skerry/async/race.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/config/internal/centre_url.h"
#include "skerry/etcd/connect.h"
#include "skerry/kafka/properties.h"

namespace skerry::platform {
namespace {

using dashboard::Dashboard;
using dashboard::DashboardOptions;

// Uses no network: the clients connect with their first call. Sets `directory` for a registry other than etcd.
Task<DashboardOptions> dashboard_options(DashboardCommand command, std::shared_ptr<discovery::Directory>* directory) {
  ProjectFile project;
  if (!command.project_file.empty()) project = co_await read_project_file(command.project_file);
  skerry::etcd::ConnectOptions registry;
  registry.endpoints = {command.etcd.empty() ? project.platform.etcd.value_or("http://127.0.0.1:2379") : command.etcd};
  registry.tls = co_await make_etcd_tls_client(command.etcd_tls);
  registry.user = process_variable("SKERRY_ETCD_USER").value_or("");
  DashboardOptions options;
  options.page_directory = dashboard::find_page(this_program());
  if (registry.endpoints.front() != kNone) options.etcd = co_await skerry::etcd::connect(registry);
  if (command.registry.empty()) command.registry = project.platform.registry.value_or("");
  if (!command.registry.empty()) {
    const std::shared_ptr<discovery::Registry> instances = co_await open_instance_registry(
        command.registry, {.etcd = options.etcd, .etcd_tls = registry.tls, .etcd_user = registry.user});
    *directory = std::make_shared<discovery::Directory>(
        instances, discovery::DirectoryOptions{.on_connection = log_registry_outages(command.registry)});
    options.read_registry = dashboard::read_directory(*directory);
  } else if (options.etcd) {
    options.read_registry = dashboard::read_etcd(options.etcd);
  } else {
    co_return Error::invalid_argument("the dashboard needs a registry; set --etcd or --registry");
  }
  const std::string centre = process_variable("SKERRY_CONFIG").value_or(project.platform.config.value_or(""));
  if (config::internal::is_other_centre(centre)) options.etcd = nullptr;
  options.trace_query = command.collector;
  options.watches_problems = true;
  options.query_token = co_await token_in_variable(kQueryTokenVariable);
  options.kafka = command.kafka.empty() ? project.platform.kafka.value_or("") : command.kafka;
  if (options.kafka == kNone) options.kafka.clear();
  options.kafka_properties = project.platform.kafka_properties;
  const skerry::kafka::Properties properties = co_await skerry::kafka::load_properties();
  for (const auto& [key, value] : properties) options.kafka_properties[key] = value;
  options.amqp = project.platform.amqp.value_or("");
  options.gateway = command.gateway;
  options.gateway_admin = command.gateway_admin;
  options.data = command.data;
  if (!options.data.empty()) options.boards = options.data / "boards";
  if (!command.project_file.empty()) {
    options.boards = std::filesystem::absolute(command.project_file).parent_path() / "boards";
  }
  options.allowed_hosts = co_await allowed_hosts_of(command.allowed_hosts, command.listen);
  options.tls = co_await make_tls_server(command.tls);
  add_operation_groups(options, groups_scaled_to_zero(project), {},
                       internal::service_token_in(process_variable(internal::kServiceTokenVariable)));
  co_return options;
}

Task<> serve_dashboard(DashboardCommand command, ServerProcess* process) {
  std::shared_ptr<discovery::Directory> directory;
  DashboardOptions options = co_await dashboard_options(command, &directory);
  const net::Address address = co_await address_of(command.listen);
  const bool is_exposed = !address.is_loopback() || !command.allowed_hosts.empty();
  const PortToken access = co_await port_token(kDashboardTokenVariable, is_exposed, command.data);
  options.token = access.token;
  const std::unique_ptr<Dashboard> dashboard = co_await Dashboard::make(std::move(options));
  Result<net::Address> listening = co_await dashboard->listen(address).result();
  if (listening) {
    process->announce(fmt::format("dashboard {}://{}{}", command.tls.cert.empty() ? "http" : "https",
                                  listening->to_string(), access.token.empty() ? "" : ", token in " + access.source));
    Task<> serving = process->stop_requested();
    if (directory != nullptr) serving = race(std::move(serving), directory->run());
    const Result<> ended = co_await std::move(serving).result();
    if (!ended) listening = fail(ended.error());
  }
  co_await dashboard->stop(kServerGrace);
  co_await std::move(listening);
}

}  // namespace

int run_dashboard(const DashboardCommand& command) {
  return run_server(server_process_options("dashboard", command),
                    [&](ServerProcess& process) { return serve_dashboard(command, &process); });
}

}  // namespace skerry::platform
