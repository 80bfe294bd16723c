// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/etcd_registry.h"

#include "skerry/async/scope.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/etcd/internal/lasting_mirror.h"

namespace skerry::discovery {

std::shared_ptr<Registry> registry_in(std::shared_ptr<etcd::Client> client) {
  return std::make_shared<EtcdRegistry>(std::move(client));
}

Task<> EtcdRegistry::watch_settings(RegistryWatch watcher, Event& listed) {
  const std::string prefix = settings_prefix(watcher.namespace_);
  etcd::MirrorOptions options{.keys = etcd::KeyRange::prefix(prefix)};
  // Later, the watch of the instances reports on the connection.
  options.on_connection = [&](const Result<>& state) {
    if (!state && !listed.is_set()) watcher.on_connection(state);
  };
  Result<> ended = co_await etcd::lasting_mirror(client_, std::move(options), [&](etcd::MirrorUpdate update) -> Task<> {
                     watcher.on_update({.entries = std::move(update), .prefixes = {prefix}, .is_complete = false});
                     listed.set();
                     co_return;
                   }).result();
  if (ended.error().code() != Code::kPermissionDenied) co_await std::move(ended);
  watcher.on_warning(fmt::format("ignored: drains, health and balancing policies: no permission to read {}", prefix));
  listed.set();
}

Task<> EtcdRegistry::watch(RegistryWatch watcher) {
  const std::string prefix = namespace_prefix(watcher.namespace_);
  Event has_settings;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return watch_settings(watcher, has_settings); });
    // A drained instance must not receive calls in the meantime.
    co_await has_settings.wait();
    co_await etcd::lasting_mirror(client_,
                                  {.keys = etcd::KeyRange::prefix(prefix), .on_connection = watcher.on_connection},
                                  [&](etcd::MirrorUpdate update) -> Task<> {
                                    watcher.on_update({.entries = std::move(update), .prefixes = {prefix}});
                                    co_return;
                                  });
  });
}

Task<> EtcdRegistry::keep_registered(Live<Instance> instance, RegistrarOptions options) {
  options.drain_on_exit = true;
  Registrar registrar(client_, std::move(options));
  co_await registrar.run(std::move(instance));
}

Task<> EtcdRegistry::add(Instance instance) {
  co_await instance.validate();
  const std::string key = instance_key(instance);
  const std::string value = to_json(instance);
  (void)co_await parse_instance(key, value);
  etcd::Txn txn;
  txn.when(etcd::lease_of(key) == 0).then(etcd::Operation::put(key, value));
  const etcd::TxnResult result = co_await client_->commit(std::move(txn));
  if (!result.succeeded) co_await Error::already_exists("a running process has registered {}; choose another id", key);
}

Task<> EtcdRegistry::remove_entry(InstanceName name) {
  const etcd::DeleteResult removed = co_await client_->remove(service_prefix(name.service, name.namespace_) + name.id);
  if (removed.deleted == 0) co_await Error::not_found("{} has no instance {}", name.service, name.id);
  // A user who cannot delete the heartbeat has still deregistered the instance.
  (void)co_await client_->remove(heartbeat_key(name)).result();
}

Task<> EtcdRegistry::heartbeat(InstanceName name, std::string problem) {
  co_await check_names(name);
  (void)co_await client_->put(heartbeat_key(name), as_reason(problem));
}

Task<> EtcdRegistry::store_setting(std::string key, std::optional<std::string> value) {
  if (value) {
    (void)co_await client_->put(std::move(key), *std::move(value));
  } else {
    (void)co_await client_->remove(std::move(key));
  }
}

}  // namespace skerry::discovery
