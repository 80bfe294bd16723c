// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/blueprint.h"

#include <boost/json/serialize.hpp>

#include <algorithm>

#include "platform/project/project_file.h"
#include "platform/simulator_engine/run/identity_provider.h"
#include "platform/simulator_engine/servers/databases.h"
#include "platform/simulator_engine/servers/redis_relay.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::simulator {
namespace {

// The simulated network has 254 addresses.
constexpr int kMaxInstances = 240;

Result<> apply_project_file(Blueprint& system) {
  Result<ProjectFile> project = read_project_file(system.options.project_file);
  if (!project) return fail(std::move(project));
  system.gateway = project->gateway;
  for (auto& [name, set_up, options] : system.services) {
    const auto entry = std::ranges::find(project->services, name, &ServiceEntry::name);
    if (entry == project->services.end()) {
      system.remarks.push_back(fmt::format("The project has no service {}, so that got none of its settings.", name));
      continue;
    }
    if (!entry->command.empty())
      system.remarks.push_back(fmt::format("A set_up stood in for the command of {}.", name));
    if (!options.instances) options.instances = std::max(static_cast<int>(entry->instances), 1);
    options.environment.insert(entry->env.begin(), entry->env.end());
    const PlatformEntry& shared = project->platform;
    for (const auto& [variable, url] :
         {std::pair("SKERRY_DATABASE", shared.database), std::pair("SKERRY_REDIS", shared.redis),
          std::pair("SKERRY_AMQP", shared.amqp)}) {
      if (url) options.environment.emplace(variable, *url);
    }
    if (entry->database_connections)
      options.environment.emplace("SKERRY_DATABASE_CONNECTIONS", std::to_string(*entry->database_connections));
    if (entry->slots > 0) options.environment.emplace("SKERRY_SLOTS", std::to_string(*options.instances));
    if (options.config.empty() && entry->config.is_object()) options.config = boost::json::serialize(entry->config);
  }
  for (const ServiceEntry& entry : project->services) {
    if (!entry.once && std::ranges::count(system.services, entry.name, &Blueprint::Program::name) == 0)
      system.remarks.push_back(fmt::format("The project's service {} took no part.", entry.name));
  }
  return {};
}

// No address of a real server, and no password, gets any further.
Result<> replace_servers(Blueprint& system, std::map<std::string, std::string>& variables) {
  const auto take = [&variables](const char* name) {
    const auto found = variables.extract(name);
    return found ? found.mapped() : "";
  };
  const sql::Engine engine = sql::engine_of(take("SKERRY_DATABASE"));
  if (engine != sql::Engine::kSqlite) {
    const char* url = engine == sql::Engine::kMysql ? "mysql://database" : "postgres://database";
    variables.emplace("SKERRY_DATABASE", url);
    system.has_postgres |= engine == sql::Engine::kPostgres;
  }
  if (!take("SKERRY_AMQP").empty()) system.remarks.emplace_back("The model of Kafka stood in for RabbitMQ.");
  if (take("SKERRY_REDIS").empty()) return {};
  if (find_redis_server().empty()) {
    return fail(Error::failed_precondition(
        "the system uses Redis, so the simulation needs redis-server or valkey-server in PATH; "
        "install it, as with apt-get install redis-server"));
  }
  system.has_redis = true;
  variables.emplace("SKERRY_REDIS", "");
  return {};
}

Result<http::Uri> public_url(const std::string& text) {
  Result<http::Uri> url = http::Uri::parse(text);
  if (url && url->host.contains('.') && !net::Address::from_ip(url->host, 0)) return url;
  return fail(
      Error::invalid_argument("expected a URL with a host name, such as https://api.pay.example, got '{}'", text));
}

Result<> add_outside_servers(Blueprint& system) {
  if (!system.options.gateway_url.empty()) {
    if (system.gateway.is_null())
      return fail(Error::invalid_argument("gateway_url needs a gateway; set one in SystemOptions"));
    const Result<http::Uri> url = public_url(system.options.gateway_url);
    if (!url) return fail(Error(url.error()).annotate("gateway_url"));
    system.gateway_url = *url;
  }
  for (const sim::SystemParts::Provider& provider : system.providers) {
    Result<sim::SetUp> set_up = identity_provider(provider);
    if (!set_up) return fail(std::move(set_up));
    system.outside.push_back({provider.issuer, *std::move(set_up), {}});
  }
  for (Blueprint::Program program : system.outside) {
    const Result<http::Uri> url = public_url(program.name);
    if (!url) return fail(url.error());
    system.remarks.push_back(fmt::format("A set_up stood in for {}, without TLS.", program.name));
    program.name = url->host;
    system.outside_urls.emplace(url->host, *url);
    system.services.push_back(std::move(program));
  }
  return {};
}

Result<> check_services(Blueprint& system) {
  std::set<std::string> names;
  std::int64_t instances = 0;
  for (auto& [name, set_up, options] : system.services) {
    if (Result<> named = system.outside_urls.contains(name) ? Result<>() : check_service_name("service()", name);
        !named)
      return named;
    if (Result<> replaced = replace_servers(system, options.environment); !replaced) return replaced;
    if (name.starts_with('_') || !names.insert(name).second)
      return fail(Error::invalid_argument("the name {} is taken; give each service its own", name));
    options.instances = options.instances.value_or(1);
    if (!set_up || *options.instances < 1 || options.workers < 1)
      return fail(Error::invalid_argument("{} needs a set_up function, and at least one instance and worker", name));
    instances += std::int64_t{*options.instances} * (system.releases.contains(name) ? 2 : 1);
  }
  if (instances < 1 || instances > kMaxInstances)
    return fail(Error::invalid_argument("a system needs 1 to {} instances, and has {}; see service()", kMaxInstances,
                                        instances));
  for (const auto& [name, next] : system.releases) {
    if (!names.contains(name) || !next)
      return fail(
          Error::invalid_argument("release(\"{}\") needs a service() of that name, and a set_up function", name));
  }
  return {};
}

}  // namespace

Result<Blueprint> make_blueprint(const sim::SystemParts& parts) {
  Blueprint system{parts};
  const sim::SystemOptions& options = parts.options;
  if (!options.project_file.empty()) {
    if (Result<> applied = apply_project_file(system); !applied) return fail(std::move(applied));
  }
  if (!options.gateway.empty()) {
    Result<boost::json::value> settings = config::parse_yaml_as_strings(options.gateway);
    if (!settings) return fail(std::move(settings).error().annotate("SystemOptions::gateway"));
    system.gateway = *std::move(settings);
  }
  if (system.gateway.is_object() && system.gateway.get_object().erase("tls") > 0)
    system.remarks.emplace_back("The gateway ran without its tls section.");
  if (Result<> added = add_outside_servers(system); !added) return fail(std::move(added));
  if (Result<> checked = check_services(system); !checked) return fail(std::move(checked));
  if (system.users.empty()) return fail(Error::invalid_argument("the system has no workload; call users()"));
  const std::chrono::milliseconds run_timeout = options.run_timeout;
  const auto [least, most] = std::minmax(
      {options.call_timeout, options.workload_timeout, options.settle_timeout, options.max_fault_time, run_timeout});
  if (least.count() <= 0 || options.arrival_interval.count() < 0 || most > std::chrono::days(365))
    return fail(Error::invalid_argument("the times in SystemOptions must be positive, and at most a year"));
  if (Result<> prepared = system.has_postgres ? prepare_postgres() : Result<>(); !prepared)
    return fail(std::move(prepared));
  return system;
}

}  // namespace skerry::platform::simulator
