// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/consul_registry.h"

#include <utility>

#include "skerry/async/scope.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/discovery/registries/consul_registrar.h"
#include "skerry/discovery/registries/each_service.h"
#include "skerry/http/uri.h"

namespace skerry::discovery {
namespace {

constexpr std::uint16_t kConsulPort = 8500;
constexpr std::uint16_t kConsulTlsPort = 8501;

// `key` starts with a slash, which Consul's keys do not have.
std::string consul_key_target(std::string_view key) {
  std::string target = "/v1/kv";
  for (const char c : key) target += c == '/' ? std::string("/") : http::percent_encode(std::string_view(&c, 1));
  return target;
}

std::string consul_health_target(const std::string& service) {
  return "/v1/health/service/" + http::percent_encode(service);
}

struct CheckUpdate {
  std::string Status, Output;
};
BOOST_DESCRIBE_STRUCT(CheckUpdate, (), (Status, Output))

}  // namespace

Result<std::shared_ptr<Registry>> ConsulRegistry::open(RegistryUrl url, const RegistryOptions& options) {
  const bool has_tls = url.scheme == "consul+https";
  Result<> known = has_tls ? url.allow_only({"token_file", "ca_file", "cert_file", "key_file", "max_services"})
                           : url.allow_only({"token_file", "max_services"});
  if (!known) return fail(std::move(known));
  const Result<ServiceLimit> limit = service_limit_of(url);
  if (!limit) return fail(limit.error());
  if (url.servers.empty() || !url.path.empty())
    return fail(Error::invalid_argument("expected {}://HOST:PORT,...", url.scheme));
  url.set_default_port(has_tls ? kConsulTlsPort : kConsulPort);
  Result<std::shared_ptr<net::TlsClient>> tls = has_tls ? url.tls() : std::shared_ptr<net::TlsClient>();
  if (!tls) return fail(std::move(tls));
  const std::string file = url.parameter("token_file", options.environment("CONSUL_HTTP_TOKEN_FILE").value_or(""));
  Result<std::string> token =
      file.empty() ? options.environment("CONSUL_HTTP_TOKEN").value_or("") : read_token_file(file);
  if (!token) return fail(std::move(token).error().annotate("token_file"));
  return std::make_shared<ConsulRegistry>(std::move(url.servers), *std::move(tls), ConsulToken{*std::move(token), file},
                                          *limit);
}

ConsulRegistry::ConsulRegistry(std::vector<net::HostPort> agents, std::shared_ptr<net::TlsClient> tls,
                               ConsulToken token, ServiceLimit limit)
    : ServiceLimit(limit), client_(std::move(agents), std::move(tls), std::move(token), limit.max_services) {}

Task<> ConsulRegistry::watch_settings(RegistryWatch watcher, Event& listed) {
  const std::string prefix = settings_prefix(watcher.namespace_);
  const auto report = [&](const ConsulReply& reply, bool) -> Result<> {
    Result<std::vector<etcd::KeyValue>> entries = parse_consul_keys(reply.found ? reply.body : "[]");
    if (!entries) return fail(std::move(entries));
    RegistryUpdate update{.entries = {.key_values = *std::move(entries)}, .prefixes = {}, .is_complete = false};
    for (const Setting setting : {Setting::kBalancing, Setting::kDrain, Setting::kWeight}) {
      update.prefixes.push_back(settings_prefix(watcher.namespace_, setting));
    }
    watcher.on_update(update);
    listed.set();
    return {};
  };
  Result<> ended =
      co_await client_.follow(consul_key_target(prefix) + "?recurse=true", watcher.on_connection, report).result();
  if (ended.error().code() != Code::kPermissionDenied) co_await ended.error();
  watcher.on_warning("ignored: drains and balancing policies: " + ended.error().message());
  listed.set();
}

Task<> ConsulRegistry::watch_service(std::string service, RegistryWatch watcher) {
  const auto report = [&](const ConsulReply& reply, bool went_back) -> Result<> {
    Result<ConsulInstances> found = parse_consul_instances(reply.body, watcher.namespace_, service);
    if (!found) return fail(std::move(found));
    for (const std::string& warning : found->warnings) watcher.on_warning(warning);
    watcher.on_update(
        {.entries = {.key_values = std::move(found->entries)},
         .prefixes = {service_prefix(service, watcher.namespace_),
                      setting_key(Setting::kHealth, {watcher.namespace_, service, ""})},
         .has_expired = [&](const std::string& key) { return went_back || found->expired.contains(key); }});
    return {};
  };
  co_await client_.follow(consul_health_target(service), watcher.on_connection, report);
}

Task<> ConsulRegistry::watch(RegistryWatch watcher) {
  Event has_settings;
  Event has_catalog;
  const Live<std::set<std::string>> catalog{std::set<std::string>()};
  const auto note_catalog = [&](const ConsulReply& reply, bool went_back) -> Result<> {
    Result<std::set<std::string>> names = parse_consul_services(reply.body);
    if (!names) return fail(std::move(names));
    // The watches of the known services decide what a loss of data means for them.
    if (went_back) names->merge(std::set(*catalog.get()));
    catalog.set(*std::move(names));
    has_catalog.set();
    return {};
  };
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return watch_settings(watcher, has_settings); });
    if (!watcher.only_requested) {
      scope.go([&] { return client_.follow("/v1/catalog/services", watcher.on_connection, note_catalog); });
      co_await has_catalog.wait();
    }
    co_await has_settings.wait();
    co_await watch_each_service(
        watcher.only_requested ? watcher.requested : catalog, !watcher.only_requested, watcher,
        [this](std::string service, RegistryWatch one) { return watch_service(std::move(service), std::move(one)); });
  });
}

Task<> ConsulRegistry::keep_registered(Live<Instance> instance, RegistrarOptions options) {
  co_await instance.get()->validate();
  ConsulRegistrar registrar(client_, std::move(instance), std::move(options));
  co_await registrar.run();
}

Task<> ConsulRegistry::add(Instance instance) {
  const ConsulCall request{.method = "PUT",
                           .target = "/v1/agent/service/register?replace-existing-checks=true",
                           .body = co_await consul_registration(instance, std::nullopt)};
  // A replacement goes to the agent that has the instance, or both versions would be listed.
  Result<> replaced = co_await call_holders(consul_id(name_of(instance)), request).result();
  if (replaced || replaced.error().code() != Code::kFailedPrecondition) co_return co_await std::move(replaced);
  (void)co_await client_.call(request);
}

Task<ConsulPlace> ConsulRegistry::find(InstanceName name) {
  const ConsulReply reply = co_await client_.call({.target = consul_health_target(name.service)});
  co_return co_await find_consul_instance(reply.body, name);
}

Task<> ConsulRegistry::call_holders(std::string id, ConsulCall request) {
  bool found = false;
  for (std::size_t agent = 0; agent < client_.agent_count(); ++agent) {
    const Result<ConsulReply> held =
        co_await client_.call_on(agent, {.target = "/v1/agent/service/" + http::percent_encode(id)}).result();
    if (!held && held.error().code() == Code::kPermissionDenied) co_await held.error();
    if (!held || !held->found) continue;
    (void)co_await client_.call_on(agent, request);
    found = true;
  }
  if (!found)
    co_await Error::failed_precondition("no reachable Consul agent in the URL has {}; name the agent that does", id);
}

Task<> ConsulRegistry::remove_entry(InstanceName name) {
  const ConsulPlace place = co_await find(std::move(name));
  co_await call_holders(place.id,
                        {.method = "PUT", .target = "/v1/agent/service/deregister/" + http::percent_encode(place.id)});
}

Task<> ConsulRegistry::heartbeat(InstanceName name, std::string problem) {
  co_await check_names(name);
  const ConsulPlace place = co_await find(name);
  if (place.ttl_check.empty()) co_await Error::failed_precondition("the instance {} has no TTL check", name.id);
  const std::string update = to_json(CheckUpdate{problem.empty() ? "passing" : "critical", as_reason(problem)});
  co_await call_holders(
      place.id,
      {.method = "PUT", .target = "/v1/agent/check/update/" + http::percent_encode(place.ttl_check), .body = update});
}

Task<> ConsulRegistry::store_setting(std::string key, std::optional<std::string> value) {
  (void)co_await client_.call(
      {.method = value ? "PUT" : "DELETE", .target = consul_key_target(key), .body = value.value_or("")});
}

}  // namespace skerry::discovery
