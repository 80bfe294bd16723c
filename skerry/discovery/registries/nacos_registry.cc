// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/nacos_registry.h"

#include "skerry/async/sleep.h"
#include "skerry/discovery/registries/nacos_registrar.h"
#include "skerry/discovery/registries/nacos_watch.h"

namespace skerry::discovery {
namespace {

constexpr int kSettingAttempts = 15;

Task<nacos::Host> find_nacos_host(nacos::Session& session, InstanceName name) {
  const nacos::ServiceHosts service = co_await nacos::query_service(session, name.service);
  for (const nacos::Host& host : service.hosts) {
    if (name_of(nacos_instance(name.service, host, "", 1)) == name) co_return nacos::Host(host);
  }
  co_return Error::not_found("{} has no instance {}", name.service, name.id);
}

Task<> change_nacos_setting(nacos::Session& session, std::string key, std::optional<std::string> value) {
  const nacos::DocumentName name = nacos_settings_name(session.settings());
  const nacos::Document document = co_await nacos::get_document(session, name);
  TextMap settings = co_await parse_nacos_settings(document);
  if (settings.erase(key) == 0 && !value) co_return;
  if (value) settings[key] = *value;
  const nacos::Publication publication{.content = to_json(settings), .type = "json", .expected_md5 = document.md5};
  co_await nacos::publish_document(session, name, publication);
}

}  // namespace

Result<std::shared_ptr<Registry>> NacosRegistry::open(RegistryUrl url, const RegistryOptions& options) {
  const Result<ServiceLimit> limit = service_limit_of(url);
  if (!limit) return fail(limit.error());
  url.parameters.erase("max_services");
  Result<nacos::Settings> settings = nacos::Settings::from(std::move(url), options.environment);
  if (!settings) return fail(std::move(settings));
  return std::make_shared<NacosRegistry>(*std::move(settings), *limit);
}

Task<> NacosRegistry::watch(RegistryWatch watcher) {
  NacosWatch following(client_, std::move(watcher));
  co_await following.run(has_registered_);
}

Task<> NacosRegistry::keep_registered(Live<Instance> instance, RegistrarOptions options) {
  co_await instance.get()->validate();
  options.on_state = [this, on_state = std::move(options.on_state)](const Result<>& state) {
    if (state) has_registered_ = true;
    if (on_state) on_state(state);
  };
  NacosRegistrar registrar(client_, std::move(instance), std::move(options));
  co_await registrar.run();
}

Task<> NacosRegistry::add(Instance instance) {
  co_await instance.validate();
  NacosEntry entry = co_await nacos_entry(instance, client_.settings(), TextMap());
  entry.host.is_ephemeral = false;
  co_await store_nacos_overflow(client_, entry);
  co_await client_.with_session(nacos::Module::kNaming, [&](nacos::Session& session) -> Task<> {
    const Result<nacos::Host> former = co_await find_nacos_host(session, name_of(instance)).result();
    if (!former && former.error().code() != Code::kNotFound) co_await former.error();
    if (former && former->is_ephemeral) {
      co_await Error::already_exists("a running process has registered {}; choose another id", instance.id);
    }
    co_await nacos::register_host(session, instance.service, entry.host);
    // Nacos knows an instance by its address.
    if (former && former->address != entry.host.address)
      co_await nacos::deregister_host(session, instance.service, *former);
  });
}

Task<> NacosRegistry::remove_entry(InstanceName name) {
  co_await client_.with_session(nacos::Module::kNaming, [&](nacos::Session& session) -> Task<> {
    const nacos::Host host = co_await find_nacos_host(session, name);
    // An ephemeral one ends with the connection of its process, and only then.
    if (!host.is_ephemeral) co_await nacos::deregister_host(session, name.service, host);
  });
  co_await store_setting(heartbeat_key(name), std::nullopt);
}

Task<> NacosRegistry::heartbeat(InstanceName name, std::string problem) {
  co_await check_names(name);
  nacos::Host host;
  co_await client_.with_session(nacos::Module::kNaming, [&](nacos::Session& session) -> Task<> {
    host = co_await find_nacos_host(session, name);
  });
  std::string beat = co_await heartbeat_setting(nacos_instance(name.service, host, "", 1), problem);
  co_await store_setting(heartbeat_key(name), std::move(beat));
}

Task<> NacosRegistry::store_setting(std::string key, std::optional<std::string> value) {
  co_await client_.with_session(nacos::Module::kConfig, [&](nacos::Session& session) -> Task<> {
    Backoff backoff;
    for (int attempt = 1;; ++attempt) {
      const Result<> changed = co_await change_nacos_setting(session, key, value).result();
      if (changed) co_return;
      if (changed.error().code() != Code::kAborted || attempt == kSettingAttempts) co_await changed.error();
      co_await sleep(backoff.next());
    }
  });
}

}  // namespace skerry::discovery
