// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/each_service.h"

#include <map>
#include <memory>
#include <utility>

#include "skerry/async/race.h"
#include "skerry/async/scope.h"

namespace skerry::discovery {

Task<> watch_each_service(Live<std::set<std::string>> services, bool is_everything, RegistryWatch watcher,
                          WatchService watch_service) {
  Live<std::set<std::string>>::Watcher changes = services.watch();
  Live<std::set<std::string>>::Snapshot current = services.get();
  std::set<std::string> awaited = *current;
  std::map<std::string, std::shared_ptr<Event>> running;
  // The entries of the first listing, which also has to remove the services that a cache file has supplied.
  std::map<std::string, std::vector<etcd::KeyValue>> first;
  bool complete = false;
  const auto complete_if_listed = [&] {
    if (complete || !awaited.empty()) return;
    complete = true;
    RegistryUpdate all{.prefixes = {}};
    if (is_everything) all.prefixes.push_back(namespace_prefix(watcher.namespace_));
    for (auto& [service, entries] : std::exchange(first, {})) {
      std::ranges::move(entries, std::back_inserter(all.entries.key_values));
    }
    watcher.on_update(all);
  };
  const auto report = [&](const std::string& service, RegistryUpdate update) {
    update.is_complete = complete;
    watcher.on_update(update);
    if (!complete) first[service] = std::move(update.entries.key_values);
    awaited.erase(service);
    complete_if_listed();
  };
  complete_if_listed();
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (;; current = co_await changes.changed()) {
      for (const std::string& service : *current) {
        const auto [at, is_new] = running.try_emplace(service);
        if (!is_new) continue;
        const std::shared_ptr<Event> left = at->second = std::make_shared<Event>();
        RegistryWatch one = watcher;
        one.on_update = [&report, service, left](const RegistryUpdate& update) {
          if (!left->is_set()) report(service, update);
        };
        // The capture keeps the event alive after the service has left `running`.
        scope.go([&watch_service, service, one, left] { return race(watch_service(service, one), left->wait()); });
      }
      std::erase_if(running, [&](const auto& entry) {
        if (current->contains(entry.first)) return false;
        entry.second->set();
        report(entry.first, {.prefixes = {service_prefix(entry.first, watcher.namespace_)},
                             .has_expired = [](const std::string&) { return false; }});
        return true;
      });
    }
  });
}

}  // namespace skerry::discovery
